package trial

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/properties"
)

// playSegments runs the scenario's segments in order. A segment begins only after all faults of the previous
// segment have fired and ended, and the outbox has drained. Otherwise the remaining segments are skipped.
func (t *trial) playSegments(ctx context.Context) error {
	all := t.scenario.All()
	for at, s := range all {
		t.segmentIndex = at
		if err := t.playSegmentForAlarm(ctx, at, s); err != nil || at == len(all)-1 {
			return err
		}
		result, complete, err := t.drain.WaitAtEnd(ctx)
		if err == nil {
			err = t.readAlarmAfterDrain(ctx, complete)
		}
		if err != nil {
			return err
		}
		if drained := complete && result.Restless+result.Requeued == ""; !drained || t.drain.HasUnfiredFault() {
			t.segmentSkipReason = fmt.Sprintf("segment %d %s, and the later segments were left out", at, t.explainIncompleteSegment(result))
			t.isDrainResultRecorded = !drained && (result.Basis != properties.BasisNone || result.Looping != "")
			if !t.isDrainResultRecorded { // a forced redelivery is kept, because the trial is then retried without one
				result = properties.Drain{Basis: properties.BasisNone, Why: t.segmentSkipReason, Hastened: result.Hastened, AtLimit: result.AtLimit}
			}
			t.recordDrain(result)
			return nil
		}
	}
	return nil
}

// playSegment places the orders of one segment.
func (t *trial) playSegment(ctx context.Context, index int, s scenario.Segment) error {
	t.workload.Progress.ExpectSegment()
	if s.Pace == scenario.Batch {
		t.scheduler.Suspend()
		defer t.scheduler.Resume()
	}
	if index == 0 {
		if err := t.startInstances(ctx, s.Pace); err != nil {
			return err
		}
	} else if err := t.cluster.BeginLaterSegment(ctx, s.Faults); err != nil {
		return err
	}
	releaseRelays, err := backlog{t.instances, t.proxyBoard, t.recorder, t.limits.Deadline.Time, isContest(t.launcher.Target, t.scenario)}.keepRelaysAway(ctx, s.Pace)
	if err == nil && index > 0 {
		err = t.beginLaterSegment(index, s)
	} else if err == nil && t.route != nil {
		err = t.ledgers.IgnoreScheduledJobs(ctx)
	}
	if t.endSlowPace(); err == nil {
		t.endSlowPace = t.slowDownPublishes(ctx, s)
		err = t.workload.Run(ctx, s)
	}
	if err == nil && s.Pace.PilesUpOrders() && t.readsControls() && len(t.instances.WithRole(faults.Relay)) > 0 {
		err = t.ledgers.RecordControl(ctx, history.StopAtRelays, nil)
	}
	if err := errors.Join(err, releaseRelays()); err != nil || !s.Pace.PilesUpOrders() {
		return err
	}
	return t.instances.Start(faults.Relay)
}

// startInstances starts the target's processes for the first segment, and waits until they are ready. For a batch, the
// relays are not started yet.
func (t *trial) startInstances(ctx context.Context, pace scenario.Pace) error {
	roles := faults.Roles()
	if pace == scenario.Batch {
		roles = []faults.Role{faults.App, faults.Consumer}
	}
	if err := t.instances.Start(roles...); err != nil {
		return err
	}
	if err := t.awaitReady(ctx, roles...); err != nil {
		return err
	}
	if err := t.rememberStartups(ctx, pace); err != nil {
		return err
	}
	if err := t.awaitTimeOfState(ctx); err != nil {
		return err
	}
	if err := t.cluster.BeginLag(ctx); err != nil {
		return err
	}
	t.options.Origins.Begin()
	t.proxyBoard.StartTimedFaults()
	if pace == scenario.Held {
		return t.drain.AwaitFirstPoll(ctx)
	}
	return nil
}

func (t *trial) beginLaterSegment(index int, s scenario.Segment) error {
	for _, in := range t.instances.All() {
		in.ResetExitCount()
	}
	t.recorder.Add(properties.Event{Kind: properties.KindSegment, Segment: index})
	if err := t.proxyBoard.ScheduleNextSegmentFaults(s.Faults); err != nil {
		return fmt.Errorf("arm the faults of segment %d: %w", index, err)
	}
	return nil
}

// explainIncompleteSegment says why a segment did not end as planned.
func (t *trial) explainIncompleteSegment(result properties.Drain) string {
	for _, s := range t.proxyBoard.FaultStatuses() {
		if !s.Fired() && result.Why == "" { // a wait that gave up knows better why the fault's point was not reached
			return fmt.Sprintf("ended, but %s did not fire: %s", s.Fault, s.NotFiredReason)
		}
	}
	text := recorder.Ask(t.recorder, func(f *outlook.Fold, _ time.Duration) string {
		events, effects := f.CountMissing()
		if events+effects == 0 && len(t.prober.PlacedOrders) > 0 {
			return "did not drain by itself"
		}
		return fmt.Sprintf("did not drain: %d orders had no event and %d effects were missing", events, effects)
	})
	if result.Why != "" {
		text += ": " + result.Why
	}
	return text
}

// recordUnfiredFaults records each fault that never fired, with the reason. The faults of skipped segments are
// recorded too.
func (t *trial) recordUnfiredFaults() {
	armed := t.proxyBoard.FaultStatuses()
	for i, f := range t.scenario.AllFaults() {
		why, isImpossible := t.segmentSkipReason, false
		if i < len(armed) {
			if armed[i].Fired() {
				continue
			}
			why, isImpossible = armed[i].NotFiredReason, armed[i].IsImpossible
		}
		t.recorder.Add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{Index: i, What: history.FaultNotFired, Text: f.String(), Why: why, Impossible: isImpossible}})
	}
	if t.segmentSkipReason != "" && !t.isDrainResultRecorded {
		t.recorder.AddProblem(t.segmentSkipReason)
	}
}
