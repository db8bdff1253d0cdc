package report

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// outOfBudget is a clean run that its budget ended: one cell was exercised, one had no turn.
func outOfBudget() Result {
	r := Result{
		Version: Version, Target: "polling", Verdict: properties.UnknownResult, Seconds: 60, Trials: 10, PlanDigest: "d1", Environment: sampleEnvironment(),
		Properties: []Property{
			{Name: "no-lost-event", Claimed: true, Verdict: properties.Pass, Violations: []Violation{}},
			{Name: "writes-survive-broker-outage", Verdict: properties.UnknownResult, Why: []string{"nobody claims it"}},
		},
		Matrix: []Row{{Run: "batch", Exchange: `relay.0/broker "publish" #1`, Cells: []Cell{
			{Moment: "before", Fault: "cut", Status: Exercised}, {Moment: "unanswered", Fault: "cut", Status: NotApplicable, Reason: "a rule"}, {Moment: "after", Fault: "cut", Status: NotTried, Reason: ReasonBudget},
		}}},
	}
	r.Count()
	return r
}

// Each case differs from the run above in one thing.
func TestEndedByBudget(t *testing.T) {
	cell := func(r *Result, c Cell) { r.Matrix[0].Cells = append(r.Matrix[0].Cells, c) }
	for _, c := range []struct {
		name   string
		change func(*Result)
		want   bool
	}{
		{"nothing else", func(*Result) {}, true},
		{"a second fault had no turn either", func(r *Result) {
			r.Matrix = append(r.Matrix, Row{Run: "batch", After: "cut", Exchange: "x #1", Cells: []Cell{{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonBudget}}})
		}, true},
		{"others' part", func(r *Result) {
			r.Shard = &Shard{1, 2}
			cell(r, Cell{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonShard})
		}, true},
		{"others' part, which no shard has visited", func(r *Result) { cell(r, Cell{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonShard}) }, false},
		{"a cell without a verdict", func(r *Result) {
			cell(r, Cell{Moment: "before", Fault: "kill", Status: Exercised, Reason: "the consumer had no grace"})
		}, false},
		{"a fault that did not fire", func(r *Result) {
			cell(r, Cell{Moment: "before", Fault: "kill", Status: NotReached, Reason: "it was seen 0 times"})
		}, false},
		{"an interruption", func(r *Result) {
			cell(r, Cell{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonInterrupted})
		}, false},
		{"the end at a violation", func(r *Result) {
			cell(r, Cell{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonStopped})
		}, false},
		{"no cell was exercised", func(r *Result) {
			r.Matrix[0].Cells[0] = Cell{Moment: "before", Fault: "cut", Status: NotTried, Reason: ReasonBudget}
		}, false},
		{"no cell is known", func(r *Result) { r.Matrix = nil }, false},
		{"no cell is missing", func(r *Result) { r.Matrix[0].Cells[2] = Cell{Moment: "after", Fault: "cut", Status: Exercised} }, false},
		{"a reason of the whole run", func(r *Result) { r.Why = []string{"the applied ledger is empty"} }, false},
		{"somebody else to blame", func(r *Result) { r.Blame = "the broker: it lost o1" }, false},
		{"a claimed property without a verdict", func(r *Result) { r.Properties[0].Verdict = properties.UnknownResult }, false},
		{"no property was judged", func(r *Result) { r.Properties = nil }, false},
		{"only what nobody claims was judged", func(r *Result) { r.Properties = r.Properties[1:] }, false},
		{"a violation", func(r *Result) { r.Verdict, r.Properties[0].Verdict = properties.Fail, properties.Fail }, false},
		{"a pass", func(r *Result) { r.Verdict = properties.Pass }, false},
	} {
		r := outOfBudget()
		c.change(&r)
		r.Count()
		if got := EndedByBudget(r); got != c.want {
			t.Errorf("%s: %t, want %t", c.name, got, c.want)
		}
		if got := strings.HasPrefix(PartialOKLine(r), "counts as a pass"); got != c.want {
			t.Errorf("%s: it says %q", c.name, PartialOKLine(r))
		}
	}
}

func TestPartialSaysWhatWasLeftOut(t *testing.T) {
	if got, want := PartialOKLine(outOfBudget()), "the only gap is what the budget left untried: 1 cell"; !strings.Contains(got, want) {
		t.Errorf("%q does not say %q", got, want)
	}
}

// Shards that their budgets ended are, together, a run that its budget ended.
func TestShardsEndedByTheirBudgets(t *testing.T) {
	for missing, want := range map[int]bool{0: true, 1: false} {
		parts := shards()
		parts[1].Matrix[0].Cells[2] = Cell{Moment: "after", Fault: "cut", Status: NotTried, Reason: ReasonBudget}
		parts[1].Verdict = properties.UnknownResult
		parts[1].Count()
		joined, err := Merge(parts[missing:], []string{"a", "b"}[missing:])
		if err != nil {
			t.Fatal(err)
		}
		if got := EndedByBudget(joined); got != want {
			t.Errorf("%d shards are missing: %t, want %t: %v", missing, got, want, UnknownReasons(joined))
		}
	}
}
