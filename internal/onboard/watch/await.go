package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// await calls isDone until it returns true, until the time is up, or until a role fails.
func (w *watcher) await(ctx context.Context, limit time.Duration, isDone func() (bool, error)) error {
	for begin := time.Now(); ; {
		if done, err := isDone(); done || err != nil || time.Since(begin) >= limit {
			return err
		}
		if err := cmp.Or(wait.Sleep(ctx, pollInterval), w.live.Err()); err != nil {
			return err
		}
	}
}

// awaitOnClock is [watcher.await] with a limit on the service's own clock, which skips the pauses in which the service is idle.
func (w *watcher) awaitOnClock(ctx context.Context, limit time.Duration, isDone func() (bool, error)) error {
	for end := w.live.Elapsed() + limit; ; {
		if done, err := isDone(); done || err != nil || w.live.Elapsed() >= end {
			return err
		}
		if err := cmp.Or(w.pause(ctx), w.live.Err()); err != nil {
			return err
		}
	}
}

// mayGetWorkFromOutside reports whether a broker or a side service may be about to hand work to an idle process. Neither is on the clock.
func (w *watcher) mayGetWorkFromOutside() bool {
	return len(w.Target.Services) > 0 || slices.ContainsFunc(w.live.Instances.All(), (*target.Instance).HasSubscribed)
}

// pause lets a moment pass on the service's clock.
func (w *watcher) pause(ctx context.Context) error {
	if w.mayGetWorkFromOutside() {
		return wait.Sleep(ctx, pollInterval)
	}
	_, err := w.skipOnceIdle(ctx, quietTime/4)
	return err
}

// skipOnceIdle takes one step if the service becomes idle within a moment.
func (w *watcher) skipOnceIdle(ctx context.Context, step time.Duration) (bool, error) {
	const looks = 5
	for range looks {
		if err := wait.Sleep(ctx, pollInterval/looks); err != nil {
			return false, err
		}
		if hasSkipped, err := w.live.SkipIfIdle(ctx, step); hasSkipped || err != nil {
			return hasSkipped, err
		}
	}
	return false, nil
}

// timeBeforeSkip is the real time in which a quick relay does its work.
func (w *watcher) timeBeforeSkip() time.Duration {
	if w.mayGetWorkFromOutside() {
		return 2 * quietTime
	}
	return 2 * pollInterval
}

// awaitEventsOrRestart gives a second start to a relay that polls and sends nothing. One that sees only the rows from before its
// start has a bug, and a run needs the keys to show that.
func (w *watcher) awaitEventsOrRestart(ctx context.Context, orders []infer.Order) (infer.Seen, error) {
	seen, err := w.awaitEvents(ctx, orders, eventPatience)
	if isStalled := len(seen.Messages) == 0 && w.found.Delay >= eventPatience && !w.lacksRelay(seen); !isStalled || err != nil || w.found.Pending.Value != "" {
		return seen, err
	}
	w.OnProgress(fmt.Sprintf("restarting the %s, which has polled and sent nothing", w.live.Publisher))
	if err := w.live.RestartPublisher(ctx); err != nil {
		return seen, err
	}
	if seen, err = w.awaitEvents(ctx, orders, usualPollTime); len(seen.Messages) == 0 {
		w.found.Delay += eventPatience
	}
	return seen, err
}

// awaitEvents waits until each order has an event, and the relay and the consumer have done their work on the rows.
func (w *watcher) awaitEvents(ctx context.Context, orders []infer.Order, patience time.Duration) (seen infer.Seen, err error) {
	begin, changedAt, count := time.Now(), time.Now(), 0
	beginOnClock, publishedAt, messageCount := w.live.Elapsed(), begin, 0
	look := func() (err error) {
		if seen, err = w.read(ctx, orders); err != nil {
			return err
		}
		if len(seen.Messages) > messageCount && time.Since(begin) < outlook.SettlingTime { // the relay may still be at the orders of the search
			publishedAt, messageCount = time.Now(), len(seen.Messages)
		}
		if n := countActivity(seen); n != count {
			count, w.found.Keys = n, seen.Infer(w.found.Place.ID != "")
			changedAt = time.Now() // our own work may be slow, and is no rest of the service
		}
		return nil
	}
	maySkip := func() bool { return !w.found.Handlers.AreKnown() }
	err = w.awaitRelay(ctx, patience, maySkip, func() (bool, error) {
		err := look()
		waited := time.Since(begin)
		isInVain := w.isWaitInVain(seen, time.Since(publishedAt), time.Since(changedAt)) || w.isUnpolled(seen, waited, w.live.Elapsed()-beginOnClock)
		return w.found.OrdersWithEvent == len(orders) || hasSentAllRows(w.found.Keys, seen, time.Since(changedAt)) || isInVain, err
	})
	if w.found.Delay = time.Since(begin); err != nil || w.found.OrdersWithEvent == 0 {
		return seen, err
	}
	if err := w.awaitFurtherMessages(ctx, len(orders)); err != nil {
		return seen, err
	}
	err = w.awaitConsumers(ctx, func() (infer.Seen, error) {
		err := look()
		return seen, err
	}, w.lacksEffects)
	return seen, err
}

// hasSentAllRows reports whether no further event will come. A claim looks like a mark, and the messages so far may belong to the orders
// of the search. So a short rest counts only with a message for each row.
func hasSentAllRows(k infer.Keys, seen infer.Seen, quietFor time.Duration) bool {
	if k.Pending.Value == "" || len(seen.Messages) < len(seen.Orders) {
		return false
	}
	return quietFor >= usualPollTime || quietFor >= quietTime && len(seen.Messages) >= k.OutboxRowCount
}

// isWaitInVain reports whether a topic, TLS or the destination is missing, or whether the service has handlers.
func (w *watcher) isWaitInVain(seen infer.Seen, waited, quietFor time.Duration) bool {
	if waited > usualPollTime && (len(w.likelyTopics(seen)) > 0 || w.waitsForTLS()) {
		return true
	}
	return w.found.OrdersWithEvent == 0 && w.expectsNoEvent(waited, quietFor)
}

// isUnpolled reports whether another process should be tried as the relay. The real time need not be waited for once the
// clock has skipped the longest poll interval.
func (w *watcher) isUnpolled(seen infer.Seen, waited, waitedOnClock time.Duration) bool {
	if w.UnpolledPatience == 0 || w.found.OrdersWithEvent > 0 {
		return false
	}
	return (waited > w.UnpolledPatience || waitedOnClock >= outlook.SlowestPollTime) && w.lacksRelay(seen)
}

// expectsNoEvent reports whether the handlers have done their work, or the events seem to go to another destination.
func (w *watcher) expectsNoEvent(waited, quietFor time.Duration) bool {
	if w.Target.Handlers != nil {
		areRowsMarked := w.found.Pending.Value != "" && quietFor >= 3*quietTime
		return areRowsMarked || w.found.Handlers.AreKnown() && quietFor >= usualPollTime
	}
	if w.lacksDestination() {
		return waited >= 3*quietTime
	}
	if w.OtherDestination == nil {
		return false
	}
	kind := w.OtherDestination(w.live.Instances.Attempts(), w.found)
	if brokers.Of(kind).MayBeCache { // a slow relay may still dial its broker, unless it has done its work
		return quietFor >= usualPollTime && (w.found.Pending.Value != "" || w.found.Handlers.AreKnown())
	}
	if kind == brokers.None { // the rows may only be the first stage on the way to a broker
		return quietFor >= usualPollTime
	}
	return kind != "" && waited >= 3*quietTime
}

// awaitRelay is [watcher.await] for the work of a relay, which may poll only every few minutes. If that work does not come soon,
// and while isMissing returns true, the clock skips the time in which the service is idle.
func (w *watcher) awaitRelay(ctx context.Context, limit time.Duration, isMissing func() bool, isDone func() (bool, error)) error {
	begin, end := time.Now(), w.live.Elapsed()+outlook.SlowestPollTime
	return w.await(ctx, limit, func() (bool, error) {
		if done, err := isDone(); done || err != nil {
			return done, err
		}
		if time.Since(begin) < w.timeBeforeSkip() || !isMissing() {
			return false, nil
		}
		return false, w.live.SkipWhileIdle(ctx, end)
	})
}

func always() bool { return true }
