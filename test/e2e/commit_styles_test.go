package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

const overlapWorkload = "workload:\n  - place: {order: o1}\n  - overlap: [{order: o2}, {order: o3}]\n"

// committedWithOutboxIDs is a committed query whose ids are those of the outbox's rows.
const committedWithOutboxIDs = `SELECT ref, outbox.id FROM orders JOIN outbox ON event_id = 'e-' || ref ORDER BY outbox.id`

// However the app ends its transaction, the lower id commits later in an overlap, and a sweep has faults for the
// exchange that commits.
func TestEveryWayToCommitGetsHoldsAndFaults(t *testing.T) {
	s := borrowSession(t)
	for _, c := range []struct {
		point    string
		messages []string
	}{
		{`"select set_config()" #2`, []string{`SELECT set_config('a.b', 'c', true), place('$order')`}},
		{`"insert asked idle" #2`, []string{`INSERT INTO asked VALUES ('$order')`}},
		{`"insert outbox; commit" #2`, []string{"BEGIN", insertOrder, insertEvent + "; COMMIT"}},
		{`"commit prepared" #2`, []string{"BEGIN", insertOrder, insertEvent, "PREPARE TRANSACTION '$order'", "COMMIT PREPARED '$order'"}},
		{`"sync" #2`, []string{`flushed SELECT place('$order')`}},
		{`"commit" #2`, []string{"BEGIN", insertOrder, insertEvent, "COMMIT AND CHAIN", "COMMIT AND CHAIN"}},
	} {
		t.Run(c.point, func(t *testing.T) {
			target := scriptedTarget(t, c.messages...)
			target.Committed = committedWithOutboxIDs
			v := runTrials(t, s, target, parseScenario(t, overlapWorkload), 1)[0]
			if v.Judgement.Verdict != properties.Pass || v.Judgement.Caveat != "" {
				t.Fatalf("%s: %s%s", v.Judgement.Verdict, judgementText(v), v.Judgement.Caveat)
			}
			var ids, commits []string
			for _, e := range v.History {
				if e.Ledger == nil || !e.Ledger.Final {
					continue
				}
				for _, row := range e.Ledger.Committed {
					ids = append(ids, row.Order)
				}
				for _, commit := range e.Ledger.Commits {
					if at := slices.IndexFunc(commit.Rows, func(r properties.Changed) bool { return r.Table == "orders" }); at >= 0 {
						commits = append(commits, commit.Rows[at].Orders...)
					}
				}
			}
			if !slices.Equal(ids, []string{"o1", "o2", "o3"}) || !slices.Equal(commits, []string{"o1", "o3", "o2"}) {
				t.Errorf("the ids are in the order %v, the commits in %v", ids, commits)
			}
			cells, _ := plan.ExchangeCells(plan.Recording{Run: plan.Run{Name: plan.RunOverlap, Scenario: v.Scenario}, History: v.History}, plan.Options{})
			for _, kind := range []faults.Kind{faults.Kill, faults.Cut, faults.Hold} {
				if !slices.ContainsFunc(cells, func(cell plan.Cell) bool {
					return cell.Fault.Do == kind && strings.Contains(cell.Fault.String(), "app.0/postgres "+c.point)
				}) {
					t.Errorf("no cell has a %s at this commit", kind)
				}
			}
		})
	}
}

// If an app dies after it prepared a transaction, the trial waits for the app's recovery to finish that
// transaction.
func TestAPreparedTransactionWaitsForRecovery(t *testing.T) {
	s := borrowSession(t)
	for want, writes := range map[properties.Verdict]string{properties.Pass: insertOrder + ";" + insertEvent, properties.Fail: insertOrder} {
		target := scriptedTarget(t, "BEGIN", writes, "PREPARE TRANSACTION '$order'", "COMMIT PREPARED '$order'")
		target.App.Env[recoveryVariable] = "COMMIT"
		v := runTrials(t, s, target, parseScenario(t, withFaults(oneOrder, faultAt(`app.0/postgres "prepare transaction" #1 unanswered`, "kill"))), 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("%s, want %s: %s", v.Judgement.Verdict, want, judgementText(v))
		}
	}
}

// A relay that publishes in id order keeps the commit order only if the ids are assigned in commit order.
func TestPerCustomerOrderMeansCommitOrder(t *testing.T) {
	s := borrowSession(t)
	byInsert := findBuiltin(t, "polling-in-order").Target
	byInsert.SchemaSQL = reference(t).SchemaSQL
	sc := parseScenario(t, batchPace+"workload:\n  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]\n")
	if v := runTrials(t, s, byInsert, sc, 1)[0]; !slices.Equal(triage.ViolatedProperties(v.Judgement), []string{properties.PerCustomerOrder}) {
		t.Errorf("numbered at the insert: %s: %s", v.Judgement.Verdict, judgementText(v))
	}
	if v := runTrials(t, s, findBuiltin(t, "polling-in-order").Target, sc, 1)[0]; v.Judgement.Verdict != properties.Pass {
		t.Errorf("numbered at the commit: %s: %s", v.Judgement.Verdict, judgementText(v))
	}
}
