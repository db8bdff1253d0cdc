package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// Targets that follow each other in a session do not share their logs.
func TestTrialsDoNotShareLogs(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder)
	first := runTrials(t, s, reference(t), sc, 1)[0]
	left := filepath.Join(first.LogsDir, "left-by-another-target.log")
	if err := os.WriteFile(left, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	second := runTrials(t, s, reference(t), sc, 1)[0]
	if _, err := os.Stat(filepath.Join(second.LogsDir, filepath.Base(left))); err == nil {
		t.Error("the logs of a trial contain a file from an earlier trial")
	}
}
