//go:build whole

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestATrialIsGivenUpWhileItWaitsForReadiness(t *testing.T) {
	target := withAppThatNeverStarts(t, "touch started; exec sleep 86400")
	r := prepareRun(t, borrowSession(t), target)
	hasStarted := func(bool) bool {
		_, err := os.Stat(filepath.Join(target.Dir, "started"))
		return err == nil
	}
	for _, text := range []string{oneOrder, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill"))} {
		if _, err := r.Pool.Jobs[0].Execute(t.Context(), parseScenario(t, text), nil, trial.Options{ShouldGiveUp: hasStarted}); !errors.Is(err, trial.ErrGivenUp) {
			t.Errorf("got %v", err)
		}
		if err := os.Remove(filepath.Join(target.Dir, "started")); err != nil {
			t.Error(err)
		}
	}
}

func TestTheBudgetBeginsAfterTheBuildAndEndsTheSchemaStep(t *testing.T) {
	s := borrowSession(t)
	migration, byApp := reference(t), withAppThatNeverStarts(t, `trap 'touch asked-to-stop' TERM; while :; do sleep 1 & wait; done`)
	migration.Dir, migration.Schema.Run = t.TempDir(), []string{"sleep", "86400"}
	byApp.Schema, byApp.SchemaSQL = targets.Schema{ByApp: true}, nil
	for name, target := range map[string]targets.Target{"a migration": migration, "by app": byApp} {
		target.Build = []targets.Command{{Run: []string{"sh", "-c", "sleep 0.2; touch built"}}}
		r, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Budget: time.Second})
		why := strings.Join(report.UnknownReasons(r), "\n")
		if err != nil || r.Verdict != properties.UnknownResult || r.Trials != 0 || !strings.Contains(why, "schema") || !strings.Contains(why, "set a longer --budget") {
			t.Errorf("%s: %s after %d trials, because %q: %v", name, r.Verdict, r.Trials, why, err)
		}
		if built, err := os.Stat(filepath.Join(target.Dir, "built")); err != nil || r.Seconds > time.Since(built.ModTime()).Seconds() {
			t.Errorf("%s: the run counts %.2f s, which includes the build: %v", name, r.Seconds, err)
		}
		if _, err := os.Stat(filepath.Join(target.Dir, "asked-to-stop")); err == nil {
			t.Errorf("%s: the run has given the app time to stop", name)
		}
	}
}

// The restart of the relay brings the overdue event along. The trial must still end, or the budget would hide the stall.
func TestTheProofOfAStallIsNotGivenUpWhenTheEventComes(t *testing.T) {
	r := prepareRun(t, borrowSession(t), claimingTarget(t, "relay-stops-after-an-error", claimFunction("", "true")))
	wasOverdue := false
	afterTheDelay := func(overdue bool) bool {
		wasOverdue = wasOverdue || overdue
		return wasOverdue && !overdue
	}
	s := parseScenario(t, withFaults(twoOrders, faultAt(`relay.0/postgres "update outbox" #1 before`, "cut")))
	out, err := r.Pool.Jobs[0].Execute(t.Context(), s, nil, trial.Options{IsRecheck: true, ShouldGiveUp: afterTheDelay})
	if err != nil || !triage.Violates(properties.Judge(out.History), properties.NoStall) {
		t.Errorf("the trial shows no stall: %v", err)
	}
}

func TestProgressOnABacklogExtendsTheReadinessTimeout(t *testing.T) {
	t.Parallel()
	const timeout = 3 * time.Second
	play := func(t *testing.T, relay string, orders int) (triage.Trial, error) {
		t.Helper()
		target := cloneTarget(variation(t, relay))
		target.Relay.Ready, target.Relay.ReadyWithin = targets.Ready{Log: "caught up"}, timeout.Seconds()
		return prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, fmt.Sprintf("pace: batch\nworkload: [{bulk: {orders: %d}}]", orders)))
	}
	t.Run("a backlog that takes longer than the timeout", func(t *testing.T) {
		v, err := play(t, "relay-is-ready-after-its-backlog", int((timeout+timeout/2)/backlogPause))
		wantViolated(t, v, err)
	})
	t.Run("one event again and again", func(t *testing.T) {
		_, err := play(t, "relay-repeats-its-backlog", 2)
		wantTargetError(t, err, "relay.0 was not ready within 3s of its last progress on the backlog", "relay.ready-within")
	})
}
