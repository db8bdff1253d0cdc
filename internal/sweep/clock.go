package sweep

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// longestConfirmation is how long a trial may take in real time, if its violation is to be confirmed on the real clock.
const longestConfirmation = time.Minute

// skippedTime keeps what the clock has done in a run. It is safe for concurrent use.
type skippedTime struct {
	mu    sync.Mutex
	total time.Duration
	// isConfirmedByProperty has an entry for each property that a trial has violated. The value is true if that trial did not skip.
	isConfirmedByProperty map[string]bool
	// isTriedByProperty holds the properties for which a confirmation has begun.
	isTriedByProperty map[string]bool
}

func (s *skippedTime) addTrial(t triage.Trial) {
	skipped, hasSkipped := history.SkippedTime(t.History)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.total += skipped; s.isConfirmedByProperty == nil {
		s.isConfirmedByProperty, s.isTriedByProperty = map[string]bool{}, map[string]bool{}
	}
	for _, property := range triage.ViolatedProperties(t.Judgement) {
		s.isConfirmedByProperty[property] = s.isConfirmedByProperty[property] || !hasSkipped
	}
}

// takeUnconfirmed returns a property that the trial violates and that the caller is to confirm, or "".
func (s *skippedTime) takeUnconfirmed(t triage.Trial) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, property := range triage.ViolatedProperties(t.Judgement) {
		if !s.isConfirmedByProperty[property] && !s.isTriedByProperty[property] && isQuickInRealTime(t.History) {
			s.isTriedByProperty[property] = true
			return property
		}
	}
	return ""
}

// isQuickInRealTime reports whether the trial can be repeated on the real clock. An elapse would then only move rows.
func isQuickInRealTime(h []history.Event) bool {
	return h[len(h)-1].At < longestConfirmation && !slices.ContainsFunc(h, func(e history.Event) bool { return e.Fault != nil && e.Fault.OnClock })
}

// cannotAfford reports whether the cell is the long outage, and the clock is real.
func (r *Run) cannotAfford(c plan.Cell) bool {
	return c.Fault.Lasts == faults.TheRetries && r.Servers.Clock != nil && r.Servers.Clock.WhyReal() != ""
}

func (r *Run) describeClock() *report.Clock {
	if r.Servers.Clock == nil {
		return nil
	}
	s := &r.skippedTime
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &report.Clock{WhyReal: r.Servers.Clock.WhyReal(), SkippedSeconds: s.total.Seconds()}
	for property, isConfirmed := range s.isConfirmedByProperty {
		if !isConfirmed {
			c.Unconfirmed = append(c.Unconfirmed, property)
		}
	}
	slices.Sort(c.Unconfirmed)
	return c
}

// confirmOnRealClock returns the trial that counts, for one whose violation may come from a skip. That is the given trial,
// unless the violation recurs only where the clock skips. The run then goes on in real time.
func (w Worker) confirmOnRealClock(ctx context.Context, s scenario.Scenario, o trial.Options, t triage.Trial) (triage.Trial, error) {
	if t.IsShortened {
		return t, nil
	}
	property := w.run.skippedTime.takeUnconfirmed(t)
	if property == "" {
		return t, nil
	}
	// The next trial on this job removes the logs.
	if err := w.keepLogs(&t); err != nil {
		return t, err
	}
	o.TreatDeliveryAsOverdue = true
	var onRealClock triage.Trial
	for _, attempt := range []struct{ isReal, isRecheck bool }{{true, true}, {true, false}, {false, false}} {
		o.RealClock, o.IsRecheck = attempt.isReal, attempt.isRecheck
		begin := time.Now()
		out, err := w.executeOnce(ctx, s, o)
		again, err := w.judgeAttempt(ctx, s, o, out, err)
		t.Replay = triage.Replay{Violated: triage.ViolatedProperties(again.Judgement), Took: time.Since(begin)}
		// A violation that does not recur on either clock depends on chance, and the ledgers have proved it.
		refutesNothing := attempt.isReal && !attempt.isRecheck && again.Judgement.Verdict == properties.UnknownResult
		if err != nil || refutesNothing || triage.Violates(again.Judgement, property) == attempt.isReal {
			return t, ctx.Err()
		}
		if attempt.isReal {
			onRealClock = again
		}
	}
	w.run.Servers.Clock.UseRealClock(fmt.Sprintf("a violation of %s appeared twice with skipped time, and never without", property))
	onRealClock.LogsDir = "" // the last trial has replaced them
	return onRealClock, nil
}

// keepLogs moves a trial's logs to a folder that lasts as long as the run.
func (w Worker) keepLogs(t *triage.Trial) error {
	kept := t.LogsDir + "-kept"
	if err := errors.Join(os.RemoveAll(kept), os.Rename(t.LogsDir, kept)); err != nil {
		return fmt.Errorf("keep the logs of a trial: %w", err)
	}
	t.LogsDir = kept
	return nil
}
