//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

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
