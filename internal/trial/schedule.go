package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/scheduler"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// livePeriod is the period in a trial that is never judged. Such a trial reads no ledgers, so it misses some reasons for an early run.
const livePeriod = 2 * time.Second

// describeSchedule returns nil for a relay that runs by itself.
func (t *trial) describeSchedule() *history.Schedule {
	m, publisher := t.launcher.Target, target.PublisherRole(t.launcher.Target)
	if m.Relay.Every == 0 {
		return nil
	}
	s := &history.Schedule{Every: m.Relay.Every, MayOverlap: m.Limits.Replicas != 1}
	if t.live != nil {
		s.Every = livePeriod
	}
	count := target.InstanceCountByRole(m, t.scenario)[string(publisher)]
	if hasRivals := s.MayOverlap && t.scenario.HasSlowPace(); publisher == faults.App && !hasRivals {
		count = 1 // a scheduler calls one instance, however many take orders
	}
	for i := range count {
		s.Instances = append(s.Instances, publisher.Instance(i).String())
	}
	return s
}

// startScheduler runs a scheduled relay until the returned function is called.
func (t *trial) startScheduler(ctx context.Context) (stop func()) {
	s := t.describeSchedule()
	if s == nil {
		return func() {}
	}
	hasRivals := len(s.Instances) > 1 // a run may fail because the other one has the lock
	ctx, stop = context.WithCancel(ctx)
	t.scheduler.Start(ctx, scheduler.Config{
		Request: t.launcher.Target.Relay.Request, Instances: t.instances.WithRole(target.PublisherRole(t.launcher.Target))[:len(s.Instances)],
		MayRunFail: t.limits.HasFaults || t.nemesis.TargetExitsOnError || hasRivals,
		IsBusy:     func() bool { return !hasRivals && t.isDelayingPublish() },
		Health:     t.health, Recorder: t.recorder,
	})
	return stop
}

// inspectScheduledCommand finds out whether a scheduled command follows the clock. The skipper looks only at processes that sleep,
// and a run may never do so. At its first connection it is sure to be alive, because the proxy waits for this call.
func (t *trial) inspectScheduledCommand(o wire.Observation) {
	if t.skipper == nil || o.Kind != wire.Open || t.launcher.Target.Relay.Every == 0 {
		return
	}
	if o.Link.Is(faults.Relay) && !t.hasInspectedRun.Swap(true) {
		t.skipper.Choice.UseRealClock(t.launcher.Stack.Clock.WhyFamiliesNotOnClock(t.instances.Get(o.Link.Instance).LocalPIDs()))
	}
}
