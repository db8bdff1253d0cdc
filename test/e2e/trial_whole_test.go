//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The app publishes by itself, and the relays start after the workload. No event is pending then, but the trial
// must still wait until it has seen the relays.
func TestTrialLastsUntilTheRelaysWereSeen(t *testing.T) {
	s := borrowSession(t)
	for _, v := range runTrials(t, s, findBuiltin(t, "save-then-send").Target, parseScenario(t, batchPace+oneOrder), replayCount(t, 3)) {
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("the verdict is %s, want pass: %s", v.Judgement.Verdict, judgementText(v))
		}
	}
}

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
