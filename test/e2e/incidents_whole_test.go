//go:build whole

package e2e

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
)

// A reference survives every variant that needs no claim, and every variant has a verdict. The reference polling runs
// on every broker, and each of the others on its default broker.
func TestTheReferencesSurviveTheIncidents(t *testing.T) {
	t.Parallel()
	for _, b := range builtin.All() {
		if b.ExpectedViolation != "" {
			continue
		}
		for _, broker := range brokers.All() {
			if kind := string(broker.Kind); b.Name == "polling" && b.SupportsBroker(kind) || kind == b.Target.Broker.Kind {
				t.Run(b.Name+" on "+kind, func(t *testing.T) { wantIncidentsSurvived(t, b.Name, kind) })
			}
		}
	}
}

// incidentsFor returns the incidents that meet what a reference does differently from the others.
func incidentsFor(reference, broker string) []string {
	switch reference {
	case "polling":
		if broker != string(brokers.NATS) {
			return []string{"broker-restart", "long-outage", "downtime"} // [TestTheBrokersErrors] has the errors and a poison order
		}
	case "polling-own-queue":
		return []string{"broker-restart"}
	case "polling-batches":
		return []string{"errors", "poison"}
	case "polling-transactions":
		return []string{"broker-restart", "poison"}
	case "polling-in-order", "shop":
		return []string{"poison"}
	case "cdc-orders":
		return []string{"failover", "poison"}
	}
	return []string{"*"}
}

// folderWith copies built-in incidents. To choose them by name would turn their warnings into failures.
func folderWith(t *testing.T, incidents []string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range incidents {
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", `cp ../../internal/sweep/incident/stories/??-$0.yaml "$1"`, name, dir).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	return dir
}

func wantIncidentsSurvived(t *testing.T, reference, broker string) {
	t.Helper()
	// These relays always take the oldest rows first, so they block behind a poison event.
	blocksBehindPoison := slices.Contains([]string{"polling-in-order", "polling-transactions", "shop"}, reference)
	hasBroker := broker != string(brokers.None)
	b := findBuiltin(t, reference)
	// With this budget, a busy machine gets the whole backlogs too.
	o := harness.Options{Incidents: true, IncidentsFrom: folderWith(t, incidentsFor(reference, broker)), Budget: time.Hour, Out: t.TempDir()}
	result, err := openOwnSession(t, session.Options{Broker: broker, CanAddJobs: true}).Run(t.Context(), b.Target, o)
	var text strings.Builder
	if err != nil || report.Write(&text, result, false) != nil || result.Verdict != properties.Pass {
		t.Fatalf("%v\n%s", err, &text)
	}
	for _, in := range result.Incidents {
		want := harness.VariantSurvived
		switch {
		case !hasBroker && slices.Contains([]string{"broker-restart", "long-outage", "poison"}, in.Name):
			want = harness.VariantNotApplicable
		case !b.SupportsDatabase(databases.Postgres) && slices.Contains([]string{"failover", "pooler"}, in.Name):
			want = harness.VariantNotApplicable
		case in.Name == "poison" && blocksBehindPoison:
			want = harness.VariantWarning
		case in.Name == "broker-restart" && brokers.Of(broker).IsEmulatedInMemory:
			want = harness.VariantNotApplicable
		}
		if in.Status != want {
			t.Errorf("%s is %s, want %s: %+v", in.Name, in.Status, want, in.Variants)
		}
		if want == harness.VariantNotApplicable {
			continue
		}
		if v := in.Variants[0]; in.Name == "long-outage" && (v.Orders == nil || v.Orders.Taken != 1400) || in.Name == "poison" && len(v.Notes) == 0 {
			t.Errorf("%s does not say what became of its orders: %+v", in.Name, v)
		}
	}
}
