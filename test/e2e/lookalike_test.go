package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The workloads of the scenarios.
const (
	oneOrder    = "workload:\n  - place: {order: o1, customer: c1}\n"
	twoOrders   = oneOrder + "  - place: {order: o2, customer: c1}\n"
	threeOrders = twoOrders + "  - place: {order: o3, customer: c2}\n"
	batchPace   = "pace: batch\n"
)

func withFaults(workload string, faults ...string) string {
	return workload + "faults:\n  - " + strings.Join(faults, "\n  - ") + "\n"
}

func faultAt(point, do string) string { return fmt.Sprintf(`{at: '%s', do: %s}`, point, do) }

func killAt(point, restart string) string {
	return fmt.Sprintf(`{at: '%s', do: kill, then: {restart: %s}}`, point, restart)
}

// afterPublish adds a trigger that executes the statements when an event is marked as published.
func afterPublish(statements string) func(*targets.Target) {
	return addSchema(`CREATE FUNCTION forget() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ` + statements + ` RETURN NULL; END $$;
		CREATE TRIGGER forget AFTER UPDATE ON outbox FOR EACH ROW WHEN (NEW.published_at IS NOT NULL) EXECUTE FUNCTION forget()`)
}

func addSchema(sql string) func(*targets.Target) {
	return func(t *targets.Target) { t.SchemaSQL = append(append([]string(nil), t.SchemaSQL...), sql) }
}

const (
	deleteEvent  = `DELETE FROM outbox WHERE id = NEW.id;`
	archiveOrder = `WITH gone AS (DELETE FROM orders WHERE ref = NEW.payload->>'order' RETURNING *) INSERT INTO archive SELECT * FROM gone;`
	archiveTable = `CREATE TABLE archive (id bigint, ref text, customer text);`
)

// oneAtATime serializes the transactions that write orders.
const oneAtATime = `CREATE FUNCTION queue_up() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NEW; END $$;
		CREATE TRIGGER queue_up BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION queue_up()`

// violationLookalikes are correct targets in states that look like a violation.
var violationLookalikes = []struct {
	name      string
	variation string
	vary      []func(*targets.Target)
	scenario  string
	// unknown, if set, is the reason for which the verdict may be unknown.
	unknown string
}{
	{"a dead relay's backend still holds the claimed row", "", nil,
		withFaults(twoOrders, killAt(`relay.0/postgres "select outbox" #1 unanswered`, "while backends linger")), ""},
	{"a dead relay's backend still holds the marked row", "", nil,
		withFaults(twoOrders, killAt(`relay.0/postgres "update outbox" #1 unanswered`, "while backends linger")), ""},
	{"a dead app's backend still holds the order", "", nil,
		withFaults(twoOrders, killAt(`app.0/postgres "insert outbox" #1 unanswered`, "while backends linger")), ""},
	{"the order committed and the app died before it knew", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "commit" #1 unanswered`, "kill")), ""},
	{"the order did not commit and the app died before it knew", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "commit" #1 before`, "kill")), ""},
	{"the order committed and the connection broke before the reply", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "commit" #1 unanswered`, "cut")), ""},
	{"the order did not commit and the connection broke before the reply", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "commit" #1 before`, "cut")), ""},
	{"the mark committed and the relay's connection broke before the reply", "", nil,
		withFaults(twoOrders, faultAt(`relay.0/postgres "commit" #1 unanswered`, "cut")), ""},
	{"the mark did not commit and the relay's connection broke before the reply", "", nil,
		withFaults(twoOrders, faultAt(`relay.0/postgres "commit" #1 before`, "cut")), ""},
	{"the effect committed and the consumer died before it knew", "", nil,
		withFaults(twoOrders, faultAt(`consumer.0/postgres "commit" #1 unanswered`, "kill")), ""},
	{"the row is deleted when its event is out", "", []func(*targets.Target){afterPublish(deleteEvent)},
		withFaults(twoOrders, faultAt(`relay.0/postgres "update outbox" #1 unanswered`, "kill")), ""},
	{"the row is deleted when its event is out, and nothing else happens", "", []func(*targets.Target){afterPublish(deleteEvent)}, twoOrders, ""},
	{"the order is archived when its event is out", "", []func(*targets.Target){addSchema(archiveTable), afterPublish(archiveOrder + deleteEvent)},
		withFaults(twoOrders, faultAt(`relay.0/postgres "update outbox" #1 unanswered`, "kill")), ""},
	{"orders wait for each other, so that ids are in the order of the commits", "", []func(*targets.Target){addSchema(oneAtATime)},
		"workload: [{overlap: [{order: o1}, {order: o2}]}]\n", ""},
	// The order may be archived before the first ledger read, so the harness cannot rule out a wrong query.
	{"the order is archived when its event is out, and nothing else happens", "", []func(*targets.Target){addSchema(archiveTable), afterPublish(archiveOrder + deleteEvent)},
		twoOrders, "the committed query never found"},
	{"a batch in flight is published again", "", nil,
		withFaults(batchPace+threeOrders, faultAt(`relay.0/broker "publish" #2 unanswered`, "kill")), ""},
	{"a batch in flight is published again after its last acknowledgement", "", nil,
		withFaults(batchPace+threeOrders, faultAt(`relay.0/broker "publish" #3 after`, "kill")), ""},
	{"an order is refused because its own database was cut off", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "insert orders" #1 before`, "cut")), ""},
	{"an order is refused because its own database was cut off in the middle", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "insert outbox" #1 unanswered`, "cut")), ""},
	{"an order is refused because its own database hangs", "", nil,
		withFaults(twoOrders, faultAt(`app.0/postgres "insert orders" #1 before`, "hang")), ""},
	{"an order is refused because its own database was cut off while the broker is away", "", nil,
		withFaults(twoOrders, faultAt(`relay.0/broker "publish" #1 before`, "hang"), faultAt(`app.0/postgres "insert orders" #2 before`, "cut")), ""},
	{"a backend commits after its client died", "app-watches-its-commit",
		[]func(*targets.Target){addSchema(slowCommitSchema("orders", 0.5)), func(t *targets.Target) {
			t.Pending = `SELECT count(*) + (` + slowCommits + `) FROM outbox WHERE published_at IS NULL`
		}},
		withFaults(oneOrder, faultAt(`app.0/postgres "select marker" #1 unanswered`, "kill")), ""},
	// Only the open transaction shows that an order may still commit.
	{"a backend commits after its client died and nobody waits for it", "app-watches-its-commit", []func(*targets.Target){addSchema(slowCommitSchema("orders", 1.5))},
		withFaults(oneOrder, faultAt(`app.0/postgres "select marker" #1 unanswered`, "kill")), "committed later"},
	{"a dead relay's lease runs out", "relay-leases", []func(*targets.Target){addSchema(leaseSchema), func(t *targets.Target) { t.Drain = targets.Drain{} }},
		withFaults(twoOrders, faultAt(`relay.0/broker "publish" #1 before`, "kill")), ""},
	{"a dead relay's lease runs out, and what is leased does not count as pending", "relay-leases",
		[]func(*targets.Target){addSchema(leaseSchema), func(t *targets.Target) {
			t.Drain = targets.Drain{Polls: 3, Seconds: 0.5}
			t.Pending = `SELECT count(*) FROM outbox WHERE published_at IS NULL AND (leased_until IS NULL OR leased_until < clock_timestamp())`
		}},
		withFaults(twoOrders, faultAt(`relay.0/broker "publish" #1 before`, "kill")), ""},
	{"a dead relay's lease runs out, and nothing tells what is pending", "relay-leases",
		[]func(*targets.Target){addSchema(leaseSchema), func(t *targets.Target) { t.Drain, t.Pending = targets.Drain{}, "" }},
		withFaults(oneOrder, faultAt(`relay.0/postgres "update outbox" #1 unanswered`, "kill")), ""},
}

func TestViolationLookalikesDoNotFail(t *testing.T) {
	t.Parallel()
	for _, c := range violationLookalikes {
		if leftToWhole(c.name, "a dead relay's lease runs out", "a backend commits after its client died", "a batch in flight is published again",
			"the row is deleted when its event is out", "an order is refused because its own database was cut off") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			target := reference(t)
			if c.variation != "" {
				target = variation(t, c.variation)
			}
			for _, vary := range c.vary {
				vary(&target)
			}
			for _, v := range runTrials(t, s, target, parseScenario(t, c.scenario), replayCount(t, 1)) {
				why := strings.Join(v.UnknownReasons(), "\n")
				mayBe := c.unknown != "" && v.Judgement.Verdict == properties.UnknownResult && strings.Contains(why, c.unknown)
				if v.Judgement.Verdict != properties.Pass && !mayBe {
					t.Errorf("the verdict is %s, want pass:\n%s", v.Judgement.Verdict, judgementText(v))
				}
				if !v.AllFaultsFired() {
					t.Errorf("%d of %d faults fired: %s", v.FiredFaultCount(), len(v.Scenario.Faults), v.WhyNotFired())
				}
			}
		})
	}
}
