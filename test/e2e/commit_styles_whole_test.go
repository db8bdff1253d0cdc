//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/onboard/doctor"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// The doctor does not mistake an audit table for the outbox, whether or not the audit row is in the order's
// transaction.
func TestDoctorCountsTheTransactions(t *testing.T) {
	const audit = "INSERT INTO audit VALUES ('$order');"
	s := borrowSession(t)
	for want, messages := range map[diagnosis.Atomicity][]string{
		diagnosis.OneTransaction:   {audit, `INSERT INTO asked VALUES ('$order')`},
		diagnosis.TwoTransactions:  {audit + insertOrder, insertEvent},
		diagnosis.AtomicityUnknown: {"BEGIN", insertOrder, "PREPARE TRANSACTION 'a'", "BEGIN", insertEvent, "PREPARE TRANSACTION 'b'", "COMMIT PREPARED 'a'", "COMMIT PREPARED 'b'"},
	} {
		target := scriptedTarget(t, messages...)
		target.SchemaSQL = append(target.SchemaSQL, "CREATE TABLE audit (ref text)")
		r := prepareRun(t, s, target)
		dry, err := doctor.DryRun(t.Context(), r.Run, func(...diagnosis.Step) {})
		if err != nil || dry.Transaction == nil {
			t.Fatalf("%v\n%s", err, stepsText(dry.Steps))
		}
		got := dry.Transaction
		if got.State != want || want == diagnosis.TwoTransactions && !strings.HasSuffix(got.Evidence[1], "committed: insert outbox") {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}

// A crossed overlap works even if the first order has a lock on the table in which the other order's commit is
// held.
func TestACrossedOverlapWorksDespiteATableLock(t *testing.T) {
	s := borrowSession(t)
	target := scriptedTarget(t, "BEGIN", "LOCK orders, outbox IN ROW EXCLUSIVE MODE", insertOrder, insertEvent+"; COMMIT")
	sc := parseScenario(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}], crossed: true}]\n")
	if v := runTrials(t, s, target, sc, 1)[0]; v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s: %s", v.Judgement.Verdict, judgementText(v))
	}
}

// An overlap delays the commit that contains the event, after the event's row is written. So a relay that
// remembers the last id loses that event, and the reference does not.
func TestTheLateCommitHasItsEvent(t *testing.T) {
	t.Parallel()
	const audit = "INSERT INTO audit VALUES ('$order')"
	const deferred = `CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO outbox (event_id, payload) VALUES ('e-' || NEW.ref, json_build_object('order', NEW.ref)); RETURN NULL; END $$;
		CREATE CONSTRAINT TRIGGER with_event AFTER INSERT ON orders INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION announce()`
	crossed := "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}], crossed: true}]\n"
	for name, c := range map[string]struct {
		schema, scenario string
		messages         []string
	}{
		"an audit trail first":     {"", overlapWorkload, []string{"BEGIN", audit, "COMMIT", "BEGIN", insertOrder, insertEvent, "COMMIT"}},
		"with autocommit":          {"", overlapWorkload, []string{audit, audit + "; SELECT place('$order')"}},
		"constraints at once":      {"", overlapWorkload, []string{"SET CONSTRAINTS ALL IMMEDIATE;" + insertOrder + ";" + insertEvent}},
		"a deferred trigger":       {deferred, overlapWorkload, []string{insertOrder}},
		"the same behind a COMMIT": {deferred, crossed, []string{"BEGIN", insertOrder, "COMMIT"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			for violated, relay := range map[string]string{properties.NoLostEvent: "app-by-script-beside-a-cursor", "": "app-by-script"} {
				target := scriptedTarget(t, c.messages...)
				target.Name, target.Go = relay, variation(t, relay).Go
				target.SchemaSQL = append(target.SchemaSQL, "CREATE TABLE audit (ref text);"+c.schema)
				v, err := prepareRun(t, s, target).recheck(t.Context(), 0, parseScenario(t, c.scenario))
				wantViolated(t, v, err, strings.Fields(violated)...)
			}
		})
	}
}

// Without logical decoding, a trial passes only if its overlap really happened. The judgement notes that its
// evidence is limited.
func TestAServerWithoutLogicalDecoding(t *testing.T) {
	turns.Take(t)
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

// However the app ends its transaction, the lower id commits later in an overlap, and a sweep has faults for the
// exchange that commits.
func TestEveryWayToCommitGetsHoldsAndFaults(t *testing.T) { //nolint:gocognit // the test is older than the limit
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
		{`"commit" of "insert orders" #2`, []string{"BEGIN", insertOrder, insertEvent, "COMMIT AND CHAIN", "COMMIT AND CHAIN"}},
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
