package builtin

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/binlog"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/cdc"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/handlers"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/shop"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	manifests "github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/targets"
)

func TestAll(t *testing.T) {
	want := []struct{ name, expected, family string }{
		{"polling", "", "polling"},
		{"save-then-send", "no-lost-event", "polling"},
		{"send-then-save", "no-ghost-event", "polling"},
		{"send-inside-transaction", "no-ghost-event", "polling"},
		{"mark-before-publish", "no-lost-event", "polling"},
		{"last-id-cursor", "no-lost-event", "polling"},
		{"retry-in-memory", "no-lost-event", "polling"},
		{"publish-without-ack", "no-lost-event", "polling"},
		{"publish-with-acks-0", "no-lost-event", "polling"},
		{"swallow-publish-error", "no-lost-event", "polling"},
		{"flush-cut-short", "no-lost-event", "polling"},
		{"mark-on-any-status", "no-lost-event", "polling"},
		{"new-id-for-each-retry", "applied-once", "polling"},
		{"dedupe-shared-between-consumers", "applied-once", "polling"},
		{"dedupe-on-broker-id", "applied-once", "polling"},
		{"effect-outside-dedupe-transaction", "applied-once", "polling"},
		{"ack-before-apply", "applied-once", "polling"},
		{"outbox-error-swallowed", "no-lost-event", "polling"},
		{"continues-after-deadlock", "no-ghost-event", "polling"},
		{"stale-snapshot", "no-stall", "polling"},
		{"alarm-on-count", "alarm-fires", "polling"},
		{"alarm-on-new-rows", "alarm-fires", "polling"},
		{"gauge-in-relay-loop", "alarm-fires", "polling"},
		{"polling-own-queue", "", "polling-own-queue"},
		{"unroutable-as-sent", "no-lost-event", "polling-own-queue"},
		{"polling-batches", "", "polling-batches"},
		{"refused-as-sent", "no-lost-event", "polling-batches"},
		{"polling-transactions", "", "polling-transactions"},
		{"mark-before-transaction", "no-lost-event", "polling-transactions"},
		{"polling-in-order", "", "polling-in-order"},
		{"overtake-locked-rows", "per-customer-order", "polling-in-order"},
		{"publish-without-key", "per-customer-order", "polling-in-order"},
		{"shop", "", "shop"},
		{"pay-then-send", "no-lost-event", "shop"},
		{"check-without-lock", "no-ghost-event", "shop"},
		{"event-for-each-retry", "one-event-per-change", "shop"},
		{"cancel-without-event", "every-change-has-event", "shop"},
		{"skip-failed-publish", "events-in-order", "shop"},
		{"handlers", "", "handlers"},
		{"mark-before-handlers", "no-lost-event", "handlers"},
		{"swallow-handler-error", "no-lost-event", "handlers"},
		{"handle-before-commit", "no-ghost-event", "handlers"},
		{"effect-outside-mark", "applied-once", "handlers"},
		{"cdc", "", "cdc"},
		{"cdc-orders", "", "cdc-orders"},
		{"confirm-while-publishing", "no-lost-event", "cdc"},
		{"confirm-inside-transaction", "no-lost-event", "cdc"},
		{"slot-made-anew", "no-lost-event", "cdc"},
		{"confirm-only-own", "wal-is-bounded", "cdc"},
		{"binlog", "", "binlog"},
		{"position-before-publish", "no-lost-event", "binlog"},
	}
	all := All()
	if len(all) != len(want) {
		t.Fatalf("there are %d, want %d", len(all), len(want))
	}
	neutral := regexp.MustCompile(`^outbox-\d\d$`)
	codes := map[string]string{}
	for i, b := range all {
		if b.Name != want[i].name || b.ExpectedViolation != want[i].expected || b.ReferenceName != want[i].family {
			t.Errorf("%d is %s of %s, caught by %q; want %s of %s by %q", i, b.Name, b.ReferenceName, b.ExpectedViolation, want[i].name, want[i].family, want[i].expected)
		}
		if err := b.Target.Validate(); err != nil {
			t.Error(err)
		}
		if !neutral.MatchString(b.NeutralName) {
			t.Errorf("%s runs as %q, which is not neutral", b.Name, b.NeutralName)
		}
		if other, taken := codes[b.NeutralName]; taken {
			t.Errorf("%s and %s both run as %s", other, b.Name, b.NeutralName)
		}
		codes[b.NeutralName] = b.Name
		if b.Target.Name != b.NeutralName || b.Target.Ref != b.Name || b.Description == "" {
			t.Errorf("%s: %+v", b.Name, b)
		}
		if strings.Contains(b.Description, "\n") {
			t.Errorf("%s is described in more than one line", b.Name)
		}
		found, ok := Find(b.Name)
		if !ok || found.NeutralName != b.NeutralName {
			t.Errorf("Find(%q): %v, %v", b.Name, found.NeutralName, ok)
		}
	}
	if _, ok := Find("nothing"); ok {
		t.Error("it found nothing, and says so")
	}
}

// TestRoles: a process that plays a role finds the function that the target has.
func TestRoles(t *testing.T) {
	all, roles := All(), TargetsWithoutManifests()
	if len(roles) != len(all) {
		t.Fatalf("%d targets have roles, want %d", len(roles), len(all))
	}
	for i, b := range all {
		if roles[i].Name != b.Target.Name || len(roles[i].Go) < len(b.Target.Go) {
			t.Errorf("%s has the roles of %s", b.Name, roles[i].Name)
		}
		for role, run := range b.Target.Go {
			if reflect.ValueOf(roles[i].Go[role]).Pointer() != reflect.ValueOf(run).Pointer() {
				t.Errorf("%s: another function plays the %s", b.Name, role)
			}
		}
	}
}

// TestOnlyWhatIsStartedDiffers: a mutant differs from its reference in one
// function or in its alarm, and in nothing else that the harness reads.
func TestOnlyWhatIsStartedDiffers(t *testing.T) {
	references := map[string]targets.Target{}
	for _, reference := range []targets.Target{polling.Target(), polling.OwnQueueTarget(), polling.BatchesTarget(), polling.TransactionsTarget(), polling.InOrderTarget(), shop.Target(), handlers.Target(), cdc.Target(), cdc.OrdersTarget(), binlog.Target()} {
		references[reference.Name] = reference
	}
	// Closures may share their code, so the test compares the function values themselves.
	function := func(t targets.Target, role string) unsafe.Pointer {
		return *(*unsafe.Pointer)(unsafe.Pointer(new(t.Go[role])))
	}
	seen := map[unsafe.Pointer]string{}
	for _, b := range All() {
		reference := references[b.ReferenceName]
		if brokers.Of(b.Target.Broker.Kind).IsFinal { // the reference has no consumer there either
			reference = manifests.OnBroker(reference, b.Target.Broker.Kind)
		}
		reference = manifests.OnDatabase(reference, databases.Kind(b.Target.Database.Kind))
		manifest := b.Target.Manifest
		manifest.Name = reference.Name
		if b.ExpectedViolation != "" && manifest.Relay.Replicas != 1 {
			t.Errorf("%s has %d relays, of which none may hide its bug", b.Name, manifest.Relay.Replicas)
		}
		manifest.Relay.Replicas = reference.Relay.Replicas
		if b.Name == "confirm-while-publishing" || b.Name == "confirm-inside-transaction" {
			// They break it without a fault, and a run would not come to the loss.
			if slices.Contains(manifest.Claims, "position-never-passes-delivery") {
				t.Errorf("%s claims what it breaks without a fault", b.Name)
			}
			manifest.Claims = reference.Claims
		}
		if b.Name == "pay-then-send" { // its direct publish overtakes a row that waits, without any fault
			manifest.Claims = append(manifest.Claims, "events-in-order")
		}
		if b.Brokers != nil {
			if manifest.Broker.Kind != b.Brokers[0] {
				t.Errorf("%s is for %s and runs on %s", b.Name, b.Brokers[0], manifest.Broker.Kind)
			}
			manifest.Broker.Kind = reference.Broker.Kind
		}
		if b.ExpectedViolation == alarmFires {
			manifest.Alarm = reference.Alarm
		}
		if !reflect.DeepEqual(manifest, reference.Manifest) || !reflect.DeepEqual(b.Target.SchemaSQL, reference.SchemaSQL) {
			t.Errorf("the manifest or the schema of %s differs", b.Name)
		}
		differ := 0
		for role := range reference.Go {
			if f := function(b.Target, role); f != function(reference, role) {
				differ++
				if other, taken := seen[f]; taken {
					t.Errorf("%s and %s run the same function", other, b.Name)
				}
				seen[f] = b.Name
			}
		}
		if mutant := b.ExpectedViolation != "" && !strings.HasPrefix(b.Name, "alarm-on-"); len(b.Target.Go) != len(reference.Go) || (differ != 0) != mutant || differ > 1 {
			t.Errorf("%s: %d of %d functions differ", b.Name, differ, len(b.Target.Go))
		}
	}
}

func TestATargetHasASchemaForEachOfItsDatabases(t *testing.T) {
	for _, b := range All() {
		for _, d := range databases.All() {
			schema := strings.Join(manifests.OnDatabase(b.Target, d.Kind).SchemaSQL, "")
			if fits := strings.Contains(schema, "AUTO_INCREMENT") == (d.Dialect == databases.MySQLDialect); fits != b.SupportsDatabase(d.Kind) {
				t.Errorf("%s runs on %v, but its schema fits %s: %t", b.Name, b.Databases(), d.Kind, fits)
			}
		}
	}
}

func TestOnlyATargetWithoutHeartbeatsSkipsTime(t *testing.T) {
	for name, want := range map[string]bool{
		"polling": true, "save-then-send": true, "shop": true, "cdc-orders": false, "slot-made-anew": false, "binlog": false, "flush-cut-short": false,
	} {
		if b, isFound := Find(name); !isFound || (b.OnFastestClock().Clock == manifests.ClockAuto) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}
