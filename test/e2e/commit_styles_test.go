package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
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

// Without logical decoding, a trial passes only if its overlap really happened. The judgement notes that its
// evidence is limited.
func TestAServerWithoutLogicalDecoding(t *testing.T) {
	takeTurn(t)
	s := openWith(t, map[string]string{"wal_level": "replica"})
	for want, committed := range map[properties.Verdict]string{properties.Pass: "SELECT ref FROM orders", properties.UnknownResult: committedWithOutboxIDs} {
		target := scriptedTarget(t, `SELECT place('$order')`)
		target.Committed = committed // with a join, the harness cannot tell in which table to hold the commit
		v := runTrials(t, s, target, parseScenario(t, overlapWorkload), 1)[0]
		if j := v.Judgement; j.Verdict != want || !strings.Contains(j.Caveat, "has only the SQL text and its replies") {
			t.Errorf("%s, want %s, with the note %q: %s", j.Verdict, want, j.Caveat, judgementText(v))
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

// The app's first COMMIT is not the order's, and no earlier order shows that. The harness learns it from the
// trial, and retries with the second COMMIT held.
func TestAnOverlapThatHeldTheWrongCommitIsRetried(t *testing.T) {
	target := scriptedTarget(t, "BEGIN", "SELECT count(*) FROM orders", "COMMIT", "BEGIN", insertOrder, insertEvent, "COMMIT")
	v := runTrials(t, borrowSession(t), target, parseScenario(t, "workload:\n  - overlap: [{order: o1}, {order: o2}]\n"), 1)[0]
	if v.Judgement.Verdict != properties.Pass || !slices.ContainsFunc(v.History, func(e properties.Event) bool {
		return e.Wire != nil && e.Wire.What == properties.WireHeld && e.Wire.N == 2
	}) {
		t.Errorf("%s, want a pass with the second commit held: %s", v.Judgement.Verdict, judgementText(v))
	}
}

// If two connections take turns to commit first, counting commits cannot identify the event's commit. The overlap
// must still hold it.
func TestAnOverlapHoldsTheEventWhicheverConnectionCommitsFirst(t *testing.T) {
	target := variation(t, "app-commits-on-two-connections")
	target.App.Env = map[string]string{swapVariable: "1"}
	v := runTrials(t, borrowSession(t), target, parseScenario(t, "workload: [{overlap: [{order: o1}, {order: o2}]}, {overlap: [{order: o3}, {order: o4}]}]\n"), 1)[0]
	var events []string
	for _, commit := range history.NewView(v.History).LatestReading(history.LedgerCommits).Commits {
		if at := slices.IndexFunc(commit.Rows, func(r properties.Changed) bool { return r.Table == "outbox" && r.Adds() }); at >= 0 {
			events = append(events, commit.Rows[at].Orders...)
		}
	}
	if v.Judgement.Verdict != properties.Pass || !slices.Equal(events, []string{"o2", "o1", "o4", "o3"}) {
		t.Errorf("%s, with the events committed in the order %v: %s", v.Judgement.Verdict, events, judgementText(v))
	}
}
