package trial

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/skipper"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/targets"
)

// This file lets a job go on when init has completed its target, so that neither the schema step nor the boot is repeated.

// ContinueAs returns a job for the config that has this one's schema and standing system, and takes its place. After an error, the
// caller has to end this job's system, and to create a new job.
func (j *Job) ContinueAs(ctx context.Context, c Config) (*Job, error) {
	next, err := newUnpreparedJob(ctx, c)
	if err != nil {
		return nil, err
	}
	own, s := next.launcher, j.standing.system
	launcher := j.launcher.For(own.Target)
	if inputsOfJob(j.launcher.Target) != inputsOfJob(own.Target) {
		if s == nil || !manifest.HasOnlyRoutes(c.Target.Manifest) {
			return nil, target.ErrNeedsRestart
		}
		if err := s.retarget(ctx, own); err != nil {
			return nil, err
		}
		launcher = s.launcher.For(own.Target)
	}
	launcher.Secrets, launcher.SharedSchema = own.Secrets, own.SharedSchema
	next.launcher, next.standing, next.startedTrialCount, next.latestLogsDir = launcher, j.standing, j.startedTrialCount, j.latestLogsDir
	next.clockChoice.UseRealClock(skipper.WhyTargetNeedsRealClock(own.Target))
	return next, nil
}

// inputsOfJob leaves out the keys that no trial reads.
func inputsOfJob(t targets.Target) string {
	t = t.WithDefaults()
	t.Routes, t.NotStarted, t.Ref = nil, nil, ""
	inputs, _ := json.Marshal([]any{t.Manifest, t.Dir, t.SchemaSQL, t.ConsumerSchemaSQL, t.ConnectorJSON}) // these types have a JSON form
	return string(inputs)
}

// retarget takes the target, the secrets and the schema of a launcher that has prepared nothing.
func (s *system) retarget(ctx context.Context, next *target.Launcher) (err error) {
	t, l := s.trial.Load(), s.launcher.For(s.launcher.Target)
	if err := l.RetireFor(t.instances, next.Target); err != nil {
		return err
	}
	if next.Target.Schema.ByApp && !l.Target.Schema.ByApp {
		if err := l.UseAsTemplate(ctx, next.SharedSchema); err != nil {
			return err
		}
		delete(s.startupByInstance, faults.App.Instance(0)) // no later start creates the tables
	}
	if err := s.suspend(ctx); err != nil {
		return err
	}
	defer t.proxyBoard.Resume()
	s.launcher, l.Secrets = l, next.Secrets
	if t.stream, err = l.Retarget(s.ctx, t.instances, next.Target, t.stream); err != nil {
		return err
	}
	s.updateStartups()
	counts := target.MostInstancesByRole(l.Target, scenario.Scenario{Replicas: 1}, ContestRelays)
	if s.isOnClock && !t.instances.HasRoomFor(counts) {
		l.PutGoRunOnClock(ctx)
	}
	return errors.Join(l.CompleteGroup(t.instances, counts, t.db, t.stream), ctx.Err())
}

// updateStartups forgets each startup that a boot of the present target would not repeat.
func (s *system) updateStartups() {
	t := s.trial.Load()
	isOfGoneServer := func(e history.Event) bool {
		isItsServer := func(d *target.Destination) bool { return history.ExactServerOf(e.Wire.Link) == d.Server }
		return e.Wire != nil && history.ExactServerOf(e.Wire.Link).DestinationName() != "" && !slices.ContainsFunc(s.launcher.Destinations, isItsServer)
	}
	for id, known := range maps.Clone(s.startupByInstance) {
		in := t.instances.Get(id)
		if in != nil && in.ReadyRule.Subscribed {
			known.events = withReadyAtSubscription(known.events)
		}
		if s.startupByInstance[id] = known; in == nil || known.events == nil || slices.ContainsFunc(known.events, isOfGoneServer) {
			delete(s.startupByInstance, id)
		}
	}
}

// withReadyAtSubscription returns a startup as it would be with that rule, or nil if it does not show the subscription.
func withReadyAtSubscription(events []history.Event) []history.Event {
	started := events[0].Process
	if started != nil && started.HasReadyRule {
		return events
	}
	kinds := []label.Kind{label.KindPull, label.KindDeliver, label.KindSubscribe, label.KindGet, label.KindFindConsumer}
	i := slices.IndexFunc(events, func(e history.Event) bool { return e.Wire != nil && slices.Contains(kinds, label.KindOf(e.Wire.Label)) })
	if started == nil || i < 0 {
		return nil
	}
	started.HasReadyRule = true
	ready := history.Event{Kind: history.KindProcess, At: events[i].At, Process: &history.Process{Instance: started.Instance, What: history.ProcessReady}}
	return slices.Insert(events, i+1, ready)
}
