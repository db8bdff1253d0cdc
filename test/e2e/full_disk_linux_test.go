package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// lossyTrial returns a run of a target that loses events, and a trial that shows a loss.
func lossyTrial(t *testing.T) (*run, triage.Trial) {
	t.Helper()
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "save-then-send").Target)
	r.Options.Replays = 1
	sc := plan.Runs(sweep.TargetShape(r.Target, 1))[0].Scenario
	fault, err := faults.ParseFaults(`kill at app.0/postgres "commit" #1 unanswered`)
	if err != nil {
		t.Fatal(err)
	}
	sc.Faults = fault
	v, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	return r, v
}

// triageViolation triages the trial and returns its only violation.
func triageViolation(t *testing.T, r *run, v triage.Trial) report.Violation {
	t.Helper()
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatalf("the run ended: %v", err)
	}
	result := r.Result()
	if result.Verdict != properties.Fail {
		t.Fatalf("the verdict is %s", result.Verdict)
	}
	return reproducedViolation(t, result, properties.NoLostEvent)
}

// A violation is reported even if its files cannot be written. The report says why the files are missing, and
// gives the command that replays the violation.
func TestAViolationIsReportedOnAFullDisk(t *testing.T) {
	const line = `outboxtest replay 'kill at app.0/postgres "commit" #1 unanswered' --target save-then-send --run stepwise --orders 1`
	for _, c := range []struct {
		name     string
		full     string // suffix of the file whose write fails with a full disk
		scenario bool
		want     string
	}{
		{name: "folder", want: "its files could not be written: "},
		{name: "scenario", full: ".yaml", want: "the scenario could not be written to "},
		{name: "history", full: ".jsonl", scenario: true, want: "the history could not be written to "},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, v := lossyTrial(t)
			r.Options.StopAtFirst = true
			failures := filepath.Join(r.Options.OutputDir, "failures")
			base := filepath.Join(failures, "save-then-send-no-lost-event-1")
			if c.full == "" {
				if err := os.WriteFile(failures, nil, 0o600); err != nil {
					t.Fatal(err)
				}
			} else {
				if err := os.MkdirAll(failures, 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.Symlink("/dev/full", base+c.full+".part"); err != nil {
					t.Fatal(err)
				}
				c.want += base + c.full + ": no space left on device"
			}
			got := triageViolation(t, r, v)
			if !strings.Contains(got.Unkept, c.want) || (got.Scenario != "") != c.scenario || got.History != "" {
				t.Errorf("%q, want %q; scenario %q, history %q", got.Unkept, c.want, got.Scenario, got.History)
			}
			if want := map[bool]string{false: line}[c.scenario]; got.Command != want {
				t.Errorf("replayed by %q, want %q", got.Command, want)
			}
			if got.Reproduced != (report.Reproduced{Failed: 1, Runs: 1}) {
				t.Errorf("reproduced %+v", got.Reproduced)
			}
			if left, _ := filepath.Glob(base + "*.part"); len(left) > 0 {
				t.Errorf("these files remain: %v", left)
			}
			if _, err := os.Stat(base + ".yaml"); (err == nil) != c.scenario {
				t.Errorf("the scenario: %v", err)
			}
		})
	}
}
