package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// These are the parts of the procedure project(), which keeps one number for each customer.
const (
	addsOne          = `INSERT INTO kept SELECT customer, 1 FROM orders WHERE ref = o ON CONFLICT (customer) DO UPDATE SET n = kept.n + 1;`
	storesID         = `INSERT INTO kept SELECT customer, id FROM orders WHERE ref = o ON CONFLICT (customer) DO UPDATE SET n = excluded.n;`
	storesHigherID   = `INSERT INTO kept SELECT customer, id FROM orders WHERE ref = o ON CONFLICT (customer) DO UPDATE SET n = excluded.n WHERE kept.n < excluded.n;`
	skipsDuplicates  = `INSERT INTO deduplication VALUES (e, 'kitchen') ON CONFLICT DO NOTHING; IF NOT FOUND THEN RETURN; END IF;`
	expectedCounts   = `SELECT customer, count(*) FROM orders GROUP BY 1 -- a comment`
	expectedNewestID = `SELECT customer, max(id) FROM orders GROUP BY 1;`
)

func stateTarget(t *testing.T, consumer, expected, project string) targets.Target {
	t.Helper()
	target := cloneTarget(variation(t, consumer))
	addSchema(`CREATE TABLE kept (customer text PRIMARY KEY, n int);
		CREATE PROCEDURE project(e text, o text) LANGUAGE plpgsql AS $$ BEGIN ` + project + ` END $$`)(&target)
	target.Consumer, target.State = &targets.Consumer{}, &targets.State{Expected: expected, Actual: "SELECT customer, n FROM kept"}
	return target
}

// withBaseline judges the trial as a sweep would. Without a baseline, the harness must have seen the queries agree.
func withBaseline(v triage.Trial) triage.Trial {
	if len(v.History) > 0 {
		v.History[0].Trial.Baseline = &properties.Baseline{}
		v.Judgement = properties.Judge(v.History)
	}
	return v
}

// wantStateViolation checks the trial's only violation, and returns its story as one text.
func wantStateViolation(t *testing.T, v triage.Trial, err error, cause string) string {
	t.Helper()
	wantViolated(t, v, err, properties.AppliedOnce)
	violation, _ := triage.ViolationOf(v.Judgement, properties.AppliedOnce, "")
	if violation.State == nil {
		t.Fatalf("no violation is about the state: %s", judgementText(v))
	}
	s := story.ExplainViolation(v.History, properties.AppliedOnce, violation)
	if s.Cause == nil || s.Cause.Name != cause {
		t.Errorf("the cause is %+v, want %s: %s", s.Cause, cause, s.Sentences)
	}
	return strings.Join(s.Sentences, " ")
}

func TestARunningTotalMustSkipADuplicate(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload: [place: {order: o1, customer: c1}]\n"+`faults: [{at: 'relay.0/broker "publish" #1 unanswered', do: kill}]`)
	v, err := prepareRun(t, s, stateTarget(t, "consumer-keeps-state", expectedCounts, skipsDuplicates+addsOne)).try(t.Context(), 0, sc)
	wantViolated(t, v, err)

	r := prepareRun(t, s, stateTarget(t, "consumer-keeps-state", expectedCounts, addsOne))
	v, err = r.recheck(t.Context(), 0, sc)
	v = withBaseline(v)
	text := wantStateViolation(t, v, err, "repeat-applied")
	if want := "state.expected returns (c1,1), which state.actual does not; state.actual returns (c1,2)"; !strings.Contains(text, want) {
		t.Errorf("the story lacks %q: %s", want, text)
	}

	for name, c := range map[string]struct {
		change func([]properties.Event)
		why    string
	}{
		"the queries never agreed": {func(h []properties.Event) {
			h[0].Trial.Baseline = nil
			changeStates(h, func(s *properties.State) { s.IsInitial = true })
		}, "have never agreed"},
		"a redelivery was forced": {func(h []properties.Event) {
			i := slices.IndexFunc(h, func(e properties.Event) bool { return e.Drain != nil })
			h[i].Drain = new(*h[i].Drain)
			h[i].Drain.Hastened = 1
		}, "forced a redelivery"},
		"the extra order came too early": {func(h []properties.Event) {
			i := slices.IndexFunc(h, func(e properties.Event) bool { return e.Probe != nil && e.Probe.Kind == properties.ProbeOrder })
			h[i].Probe = new(*h[i].Probe)
			h[i].Probe.Decided = properties.Decision{Seq: 2, At: 1}
		}, "too early"},
	} {
		changed := v
		changed.History = slices.Clone(v.History)
		changed.History[0].Trial = new(*v.History[0].Trial)
		c.change(changed.History)
		if changed.Judgement = properties.Judge(changed.History); changed.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(changed), c.why) {
			t.Errorf("%s: %s, want unknown with %q: %s", name, changed.Judgement.Verdict, c.why, judgementText(changed))
		}
	}
}

func changeStates(h []properties.Event, change func(*properties.State)) {
	for i, e := range h {
		if e.Ledger != nil && e.Ledger.State != nil {
			h[i].Ledger = new(*e.Ledger)
			h[i].Ledger.State = new(*e.Ledger.State)
			change(h[i].Ledger.State)
		}
	}
}
