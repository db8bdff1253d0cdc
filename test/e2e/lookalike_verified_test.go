package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const rollbackWorkload = oneOrder + "  - abort: {order: x1, customer: c1}\n  - place: {order: o2, customer: c1}\n"

// refuseTrigger adds a trigger that rejects the orders of the customer "broke" with an error.
const refuseTrigger = `CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no credit'; END $$;
	CREATE TRIGGER refuse BEFORE INSERT ON orders FOR EACH ROW WHEN (NEW.customer = 'broke') EXECUTE FUNCTION refuse()`

const refusedWorkload = oneOrder + "  - place: {order: x1, customer: broke}\n  - place: {order: o2, customer: c1}\n"

// verifiedLookalikes are correct targets in states that look like a violation. Each row also checks that the trial reached that
// state.
var verifiedLookalikes = []struct {
	name     string
	target   func(*testing.T) targets.Target
	scenario string
	// shows returns what the history lacks, or "" if the trial reached the state.
	shows func(triage.Trial) string
}{
	{"the business rolled the order back and its reply was lost", reference,
		withFaults(rollbackWorkload, faultAt(`app.0/postgres "rollback" #1 unanswered`, "cut")), notCommitted("x1")},
	{"the business rolled the order back and the app died before that arrived", reference,
		withFaults(rollbackWorkload, faultAt(`app.0/postgres "rollback" #1 before`, "kill")), notCommitted("x1")},
	{"the business rolled the order back while the relay died", reference,
		withFaults(rollbackWorkload, killAt(`relay.0/broker "publish" #1 unanswered`, "when backends are gone")), notCommitted("x1")},
	{"the business refused the order while the relay had no broker", withRefuseTrigger(reference),
		withFaults(refusedWorkload, `{at: 'app.0/postgres "begin" #2 before', do: hang relay.0/broker}`), notCommitted("x1")},
	// The target claims that no order is refused because the broker is down.
	{"the business refused the order while the app had no broker", withRefuseTrigger(relayInApp),
		withFaults(refusedWorkload, `{at: 'app.0/postgres "begin" #2 before', do: hang app.0/broker}`), notCommitted("x1")},
	{"two relays take the orders of one customer, the lower id commits later", pollingWithRelays(2),
		"workload:\n  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]\n", publishedInOrder("o2", "o1")},
	{"a batch in flight is published again by the other relay", pollingWithRelays(2),
		withFaults(batchPace+threeOrders, killAt(`relay.*/broker "publish" #2 unanswered`, "never")), hasDuplicate},
	{"a batch in flight is published again after its last acknowledgement, by whichever relay is first", pollingWithRelays(2),
		withFaults(batchPace+threeOrders, killAt(`relay.*/broker "publish" #3 after`, "immediately")), hasDuplicate},
	{"a batch in flight is published again because its mark was lost", pollingWithRelays(2),
		withFaults(batchPace+threeOrders, faultAt(`relay.*/postgres "commit" #1 before`, "cut")), hasDuplicate},
}

func pollingWithRelays(n int) func(*testing.T) targets.Target {
	return func(t *testing.T) targets.Target { return withRelays(findBuiltin(t, "polling").Target, n) }
}

func relayInApp(t *testing.T) targets.Target { return variation(t, "app-relays") }

func withRefuseTrigger(of func(*testing.T) targets.Target) func(*testing.T) targets.Target {
	return func(t *testing.T) targets.Target {
		target := of(t)
		addSchema(refuseTrigger)(&target)
		return target
	}
}

// notCommitted checks that the order was requested and not committed.
func notCommitted(order string) func(triage.Trial) string {
	return func(v triage.Trial) string {
		called := slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Call != nil && e.Call.Order == order })
		kept := slices.ContainsFunc(v.History, func(e properties.Event) bool {
			return e.Ledger != nil && slices.ContainsFunc(e.Ledger.Committed, func(r properties.Row) bool { return r.Order == order })
		})
		if !called || kept {
			return order + " should be requested and not committed"
		}
		return ""
	}
}

// publishedInOrder checks that the broker's log has the events in this order.
func publishedInOrder(orders ...string) func(triage.Trial) string {
	return func(v triage.Trial) string {
		if got := ordersInLog(v); !slices.Equal(got, orders) {
			return "the log should hold " + strings.Join(orders, ", ") + ", and holds " + strings.Join(got, ", ")
		}
		return ""
	}
}

// hasDuplicate checks that some event was published more than once.
func hasDuplicate(v triage.Trial) string {
	log := ordersInLog(v)
	if slices.Sort(log); len(slices.Compact(log)) == len(ordersInLog(v)) {
		return "want a duplicate event, but the log holds " + strings.Join(log, ", ")
	}
	return ""
}

// ordersInLog returns the order of each event in the broker's log.
func ordersInLog(v triage.Trial) []string {
	var orders []string
	for _, e := range v.History {
		if e.Ledger != nil && e.Ledger.Name == properties.LedgerLog && e.Ledger.Final {
			for _, m := range e.Ledger.Log {
				orders = append(orders, m.Order)
			}
		}
	}
	return orders
}
