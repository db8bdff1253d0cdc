package record

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file waits for the background processes of a recording: before its first request, and after its last.

// startWorkers waits until each process has subscribed, or seems to be no consumer.
func (o *offer) startWorkers(ctx context.Context) error {
	o.workersStartedAt = cmp.Or(o.workersStartedAt, time.Now())
	if err := o.watcher.Live.Start(ctx, faults.Relay, faults.Consumer); err != nil {
		return err
	}
	return o.watcher.Await(ctx, watch.EventPatience, func() (bool, error) {
		o.noteSubscriptions()
		return o.watcher.Target.CallsConsumer() || !slices.ContainsFunc(o.watcher.Consumers(), o.mayStillSubscribe), nil
	})
}

// mayStillSubscribe expects a process to need a similar time to start as the app, which comes from the same repository.
func (o *offer) mayStillSubscribe(c manifest.ConsumerProgram) bool {
	switch p := o.seen.of(c.Key); {
	case p.hasSubscribed:
		return false
	case p.usesBroker && whileLocked(&o.recorder.drafting, o.recorder.svc.IsGivenConsumer)(c.Key) && !p.polls:
		return true
	case p.polls && !p.usesBroker:
		return false
	case !p.polls && proc.IsAnyAtWork(o.watcher.InstanceOf(c.Key).LocalPIDs()):
		o.workerLoadedAt = time.Now()
	}
	return time.Since(o.workersStartedAt) < outlook.SettlingTime+3*o.watcher.AppStartTime || time.Since(o.workerLoadedAt) < watch.QuietTime
}

// noteSubscriptions takes the time only before the first message. A later subscription may have needed that message's topic.
func (o *offer) noteSubscriptions() {
	for _, c := range o.watcher.Consumers() {
		if o.seen.of(c.Key).hasSubscribed || !o.watcher.InstanceOf(c.Key).HasSubscribed() {
			continue
		}
		o.seen.change(c.Key, func(p *programActivity) { p.hasSubscribed = true })
		if count, _ := o.seen.sentTo(faults.Broker); count == 0 || !o.isOpen.Load() {
			o.watcher.Found.Consumers[c.Key].TimeToSubscribe = time.Since(o.workersStartedAt)
		}
	}
}

// awaitLateWork lets a slow relay show where it sends. No client is left whose login could expire, so the clock may skip.
// The last request was answered at begin.
func (o *offer) awaitLateWork(ctx context.Context, begin time.Time) error {
	if o.player != nil && !o.mayHaveSlowSender() { // the player has watched for longer than usual relays take
		return nil
	}
	o.watcher.OnProgress("waiting for what follows from the requests")
	if err := o.awaitSilence(ctx); err != nil {
		return err
	}
	end, count := o.watcher.Live.Elapsed()+outlook.SlowestPollTime, o.seen.sentInAll()
	err := o.watcher.Await(ctx, watch.EventPatience-time.Since(begin), func() (bool, error) {
		o.showEvents()
		if hasWaitedEnough := time.Since(begin) > watch.UsualPollTime && !o.mayHaveSlowSender(); hasWaitedEnough || o.watcher.Live.Elapsed() >= end {
			return true, nil
		}
		return false, o.watcher.Live.SkipWhileIdle(ctx, min(end, o.watcher.Live.Elapsed()+time.Minute))
	})
	if err != nil || o.seen.sentInAll() == count {
		return err
	}
	return o.awaitSilence(ctx)
}

// mayHaveSlowSender reports whether the service, or one of its processes that takes no deliveries, has sent nothing yet.
func (o *offer) mayHaveSlowSender() bool {
	return o.seen.sentInAll() == 0 || slices.ContainsFunc(service.RolesBesideApp(o.watcher.Target.Manifest), func(key string) bool {
		p := o.seen.of(key)
		return p.sentCount == 0 && !p.hasSubscribed
	})
}

// awaitSilence waits until no message is sent. One in a while is a heartbeat.
func (o *offer) awaitSilence(ctx context.Context) error {
	count, changedAt := o.seen.sentInAll(), time.Now()
	return o.watcher.Await(ctx, watch.EventPatience, func() (bool, error) {
		if n := o.seen.sentInAll(); n > count+1 {
			count, changedAt = n, time.Now()
		}
		o.showEvents()
		return time.Since(changedAt) >= watch.QuietTime, nil
	})
}

// nameMissingWorkers says what fills while nothing takes from it, before init waits for a slow sender.
func (o *offer) nameMissingWorkers() {
	if o.watcher.NeedsAnotherStart() {
		return
	}
	for _, table := range o.player.UnreadOutboxes() {
		o.recorder.tell("missing", "Rows wait in %s, and no process has read that table. Give the worker's command with --relay.", table)
	}
	o.recorder.drafting.Lock()
	holdsJobs := o.recorder.svc.Destination().MayBeCache
	o.recorder.drafting.Unlock()
	count, _ := o.seen.sentTo(faults.Broker)
	if fillsQueue := count > 0 && holdsJobs && o.player.HasLedToMessage(); fillsQueue && !o.seen.hasReceiver() {
		o.recorder.tell("missing", "Messages wait in a queue, and no process has taken one. If a worker of yours does, give its command with --consumer.")
	}
}
