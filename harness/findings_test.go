package harness

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// A trial that violates two properties is written down for both of them, with
// its logs, although the replays for the first take the job's logs away.
func TestEveryViolationOfATrialKeepsItsLogs(t *testing.T) {
	s := borrow(t)
	r := prepared(t, s, find(t, "save-then-send").Target)
	sc := parse(t, faulted(oneOrder, at(`app.0/postgres "commit" #1 unanswered`, "kill")))
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range v.judgement.Results {
		if len(p.Violations) > 0 {
			other := p
			other.Property = "another"
			v.judgement.Results = append(v.judgement.Results[:i+1:i+1], other)
			break
		}
	}
	if got := v.violated(); len(got) != 2 {
		t.Fatalf("violated: %v", got)
	}
	if err := r.take(t.Context(), 0, v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	logs, err := filepath.Glob(filepath.Join(r.options.Out, "failures", "*.logs"))
	if err != nil || len(logs) != 2 {
		t.Fatalf("logs of %v were kept (%v), want two", logs, err)
	}
	for _, dir := range logs {
		if kept, err := os.ReadDir(dir); err != nil || len(kept) == 0 {
			t.Errorf("%s is empty (%v)", dir, err)
		}
	}
	if r.findings.list[0].violation.Reproduced.Failed == 0 {
		t.Errorf("the violation of %s did not come back", properties.Fail)
	}
}

// What a target breaks without any fault, and does not claim, is shown once, and not
// again for each fault of the sweep.
func TestAViolationThatTakesNoFaultIsShownOnce(t *testing.T) {
	r := prepared(t, borrow(t), find(t, "polling").Target)
	v, err := r.try(t.Context(), 0, parse(t, faulted(oneOrder, at(`app.0/postgres "commit" #1 after`, "cut"))))
	if err != nil {
		t.Fatal(err)
	}
	v.judgement.Results = append(v.judgement.Results, properties.Result{
		Property: "another", Verdict: properties.Fail, Violations: []properties.Violation{{Summary: "broken"}}})
	shown := &report.Violation{Cells: 1, Reproduced: report.Reproduced{Failed: 1, Runs: 1}}
	r.findings.found["another "+noFault] = shown
	if err := r.take(t.Context(), 0, v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if n := len(r.findings.list); n != 0 || shown.Cells != 2 {
		t.Errorf("it is shown %d times more, and was seen in %d trials", n, shown.Cells)
	}
}
