package trial

import (
	"context"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/alarm"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// This file says at which moments a trial reads the manifest's alarm.

func (t *trial) watchesAlarm() bool { return t.scenario.Watch == scenario.WatchAlarm && t.alarm != nil }

// createAlarmWatcher must be called after the other components exist.
func (t *trial) createAlarmWatcher() {
	t.alarm = alarm.New(alarm.Config{
		Manifest: t.launcher.Target.Manifest, OnWait: t.options.OnWait,
		DB: t.db, Instances: t.instances, Health: t.health, Ledgers: t.ledgers, Recorder: t.recorder, Skipper: t.skipper,
	})
	if t.alarm == nil {
		return
	}
	if t.watchesAlarm() {
		t.nemesis.IsAlarmAwaited = t.alarm.IsAwaited.Load
	}
	isFirstProbe := true
	t.drain.Probe = func(ctx context.Context, o outlook.Outlook) error {
		// The first reading comes before any time has moved, and the second after all of it has.
		if o.Probe.Role == target.PublisherRole(t.launcher.Target) && (isFirstProbe || o.Probe.Kind == history.ProbeOrder) {
			isFirstProbe = false
			t.alarm.ReadForMissingEvent(ctx)
		}
		return t.prober.Probe(ctx, o)
	}
}

// playSegmentForAlarm is [trial.playSegment] for a scenario that may watch the alarm. The faults that last for the workload then
// go on until the alarm has fired, or its time has passed.
func (t *trial) playSegmentForAlarm(ctx context.Context, index int, s scenario.Segment) error {
	if t.watchesAlarm() && t.ledgers.StuckCount > 0 {
		return &TargetError{Stage: target.StagePending, What: "the schema brings rows that stay pending, and the alarm may fire for those",
			Mend: "delete them in a further schema file"}
	}
	if !t.watchesAlarm() {
		return t.playSegment(ctx, index, s)
	}
	if !t.limits.HasFaults && index > 0 {
		return t.playSegmentWithFreshReading(ctx, index, s)
	}
	t.alarm.IsAwaited.Store(true)
	defer t.alarm.IsAwaited.Store(false)
	keepsEventsBack := slices.ContainsFunc(s.Faults, func(f faults.Fault) bool { return f.Lasts == faults.TheWorkload }) ||
		len(scenario.Scenario{Workload: s.Workload}.PoisonOrders()) > 0
	if err := t.playSegment(ctx, index, s); err != nil || !keepsEventsBack {
		return err
	}
	return t.alarm.WatchWaitingEvent(ctx, t.trafficBehindPoison(s))
}

func trafficOrderCount(s scenario.Scenario) int {
	if s.Watch != scenario.WatchAlarm || len(s.PoisonOrders()) == 0 {
		return 0
	}
	return alarm.MaxTrafficOrders
}

// trafficBehindPoison returns a function that places one more order, or nil if the segment has no poison order. An alarm on the
// throughput overlooks one stuck row while others go out. The orders are of the poison order's customer, so no rule asks for their events.
func (t *trial) trafficBehindPoison(s scenario.Segment) func(context.Context) {
	i := slices.IndexFunc(s.Workload, func(step scenario.Step) bool { return step.Place != nil && step.Place.Poison })
	if i < 0 {
		return nil
	}
	return func(ctx context.Context) {
		if n := t.placedTrafficCount; n < len(t.trafficOrders) {
			t.placedTrafficCount++
			t.workload.PlaceExtraOrder(ctx, scenario.Order{Order: t.trafficOrders[n], Customer: s.Workload[i].Place.Customer})
		}
	}
}

// playSegmentWithFreshReading reads the alarm while the segment's first event is held at its publish.
func (t *trial) playSegmentWithFreshReading(ctx context.Context, index int, s scenario.Segment) error {
	placed, _ := scenario.Scenario{Workload: s.Workload}.Orders()
	if len(placed) == 0 {
		return t.playSegment(ctx, index, s)
	}
	hold := t.proxyBoard.HoldMessages(func(link faults.Link, kind label.Kind, m *frame.Message) bool {
		return kind == label.KindPublish && !link.Is(faults.Consumer) && len(t.recorder.EventsIn(m)) > 0
	})
	ended, end := context.WithCancel(ctx)
	var reading sync.WaitGroup
	reading.Go(func() {
		defer hold.Release()
		select {
		case <-hold.Held():
			t.alarm.ReadForFreshEvent(ctx, placed[0])
		case <-ended.Done():
		}
	})
	defer reading.Wait()
	defer end()
	if err := t.playSegment(ctx, index, s); err != nil {
		return err
	}
	_, err := t.drain.WaitBetweenSteps(ctx)
	return err
}

// readAlarmAfterDrain reads the alarm when the wait at the end of a segment is over.
func (t *trial) readAlarmAfterDrain(ctx context.Context, isComplete bool) error {
	switch {
	case !isComplete && len(t.prober.PlacedOrders) == 0:
		t.alarm.ReadForMissingEvent(ctx)
	case isComplete && t.limits.DryRun: // only a dry run may ask a role, whose queries would shift the numbers of a fault's point
		t.alarm.ReadWhileIdle(ctx)
	case !isComplete || !t.watchesAlarm():
	case !t.limits.HasFaults && t.segmentIndex == len(t.scenario.Segments):
		return t.alarm.WatchAtRest(ctx, history.AlarmWhileIdle)
	default:
		return t.alarm.WatchAtRest(ctx, history.AlarmAfterDrain)
	}
	return nil
}
