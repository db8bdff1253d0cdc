//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A trial that violates two properties is saved with its logs for both, although the replays of the first
// violation overwrite the job's logs.
func TestEveryViolationOfATrialKeepsItsLogs(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, findBuiltin(t, "save-then-send").Target)
	sc := parseScenario(t, withFaults(oneOrder, faultAt(`app.0/postgres "commit" #1 unanswered`, "kill")))
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range v.Judgement.Results {
		if len(p.Violations) > 0 {
			other := p
			other.Property = "another"
			v.Judgement.Results = append(v.Judgement.Results[:i+1:i+1], other)
			break
		}
	}
	if got := triage.ViolatedProperties(v.Judgement); len(got) != 2 {
		t.Fatalf("violated: %v", got)
	}
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	logs, err := filepath.Glob(filepath.Join(r.Options.OutputDir, "failures", "*.logs"))
	if err != nil || len(logs) != 2 {
		t.Fatalf("logs of %v were kept (%v), want two", logs, err)
	}
	for _, dir := range logs {
		if kept, err := os.ReadDir(dir); err != nil || len(kept) == 0 {
			t.Errorf("%s is empty (%v)", dir, err)
		}
	}
	if violations(r)[0].Reproduced.Failed == 0 {
		t.Errorf("the violation of %s was not reproduced", properties.Fail)
	}
}
