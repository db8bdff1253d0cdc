package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// Await calls isDone until it returns true, until the time is up, or until a role fails.
func (w *Watcher) Await(ctx context.Context, limit time.Duration, isDone func() (bool, error)) error {
	for begin := time.Now(); ; {
		if done, err := isDone(); done || err != nil || time.Since(begin) >= limit {
			return err
		}
		if err := cmp.Or(wait.Sleep(ctx, PollInterval), w.Live.Err()); err != nil {
			return err
		}
	}
}

// awaitOnClock is [Watcher.Await] with a limit on the service's own clock, which skips the pauses in which the service is idle.
func (w *Watcher) awaitOnClock(ctx context.Context, limit time.Duration, isDone func() (bool, error)) error {
	for end := w.Live.Elapsed() + limit; ; {
		if done, err := isDone(); done || err != nil || w.Live.Elapsed() >= end {
			return err
		}
		if err := cmp.Or(w.pause(ctx), w.Live.Err()); err != nil {
			return err
		}
	}
}

// mayGetWorkFromOutside reports whether a broker or a side service may be about to hand work to an idle process. Neither is on the clock.
func (w *Watcher) mayGetWorkFromOutside() bool {
	return len(w.Target.Services) > 0 || slices.ContainsFunc(w.Live.Instances.All(), (*target.Instance).HasSubscribed)
}

// pause lets a moment pass on the service's clock.
func (w *Watcher) pause(ctx context.Context) error {
	if w.mayGetWorkFromOutside() {
		return wait.Sleep(ctx, PollInterval)
	}
	_, err := w.skipOnceIdle(ctx, QuietTime/4)
	return err
}

// skipOnceIdle takes one step if the service becomes idle within a moment.
func (w *Watcher) skipOnceIdle(ctx context.Context, step time.Duration) (bool, error) {
	const looks = 5
	for range looks {
		if err := wait.Sleep(ctx, PollInterval/looks); err != nil {
			return false, err
		}
		if hasSkipped, err := w.Live.SkipIfIdle(ctx, step); hasSkipped || err != nil {
			return hasSkipped, err
		}
	}
	return false, nil
}

// timeBeforeSkip is the real time in which a quick relay does its work.
func (w *Watcher) timeBeforeSkip() time.Duration {
	if w.mayGetWorkFromOutside() {
		return 2 * QuietTime
	}
	return 2 * PollInterval
}

// awaitEventsOrRestart gives a second start to a relay that polls and sends nothing. One that sees only the rows from before its
// start has a bug, and a run needs the keys to show that.
func (w *Watcher) awaitEventsOrRestart(ctx context.Context, orders []infer.Order) (infer.Seen, error) {
	seen, err := w.awaitEvents(ctx, orders, EventPatience)
	if isStalled := len(seen.Messages) == 0 && w.Found.Delay >= EventPatience && !w.lacksRelay(seen); !isStalled || err != nil || w.Found.Pending.Value != "" {
		return seen, err
	}
	w.OnProgress(fmt.Sprintf("restarting the %s, which has polled and sent nothing", w.Live.Publisher))
	if err := w.Live.RestartPublisher(ctx); err != nil {
		return seen, err
	}
	if seen, err = w.awaitEvents(ctx, orders, UsualPollTime); len(seen.Messages) == 0 {
		w.Found.Delay += EventPatience
	}
	return seen, err
}

// awaitEvents waits until each order has an event, and the relay and the consumer have done their work on the rows.
func (w *Watcher) awaitEvents(ctx context.Context, orders []infer.Order, patience time.Duration) (seen infer.Seen, err error) {
	begin, changedAt, count := time.Now(), time.Now(), 0
	beginOnClock, publishedAt, messageCount := w.Live.Elapsed(), begin, 0
	look := func() (err error) {
		if seen, err = w.Read(ctx, orders); err != nil {
			return err
		}
		if len(seen.Messages) > messageCount && time.Since(begin) < outlook.SettlingTime { // the relay may still be at the orders of the search
			publishedAt, messageCount = time.Now(), len(seen.Messages)
		}
		if n := countActivity(seen); n != count {
			count, w.Found.Keys = n, seen.Infer(w.Found.Place.ID != "")
			changedAt = time.Now() // our own work may be slow, and is no rest of the service
		}
		return nil
	}
	maySkip := func() bool { return !w.Found.Handlers.AreKnown() }
	err = w.awaitRelay(ctx, patience, maySkip, func() (bool, error) {
		err := look()
		waited := time.Since(begin)
		isInVain := w.isWaitInVain(seen, time.Since(publishedAt), time.Since(changedAt)) || w.isUnpolled(seen, waited, w.Live.Elapsed()-beginOnClock)
		return w.Found.OrdersWithEvent == len(orders) || hasSentAllRows(w.Found.Keys, seen, time.Since(changedAt)) || isInVain, err
	})
	if w.Found.Delay = time.Since(begin); err != nil || w.Found.OrdersWithEvent == 0 {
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
	return quietFor >= UsualPollTime || quietFor >= QuietTime && len(seen.Messages) >= k.OutboxRowCount
}

// isWaitInVain reports whether a topic, TLS or the destination is missing, or whether the service has handlers.
func (w *Watcher) isWaitInVain(seen infer.Seen, waited, quietFor time.Duration) bool {
	if waited > UsualPollTime && (len(w.likelyTopics(seen)) > 0 || w.waitsForTLS()) {
		return true
	}
	return w.Found.OrdersWithEvent == 0 && w.expectsNoEvent(waited, quietFor)
}

// isUnpolled reports whether another process should be tried as the relay. The real time need not be waited for once the
// clock has skipped the longest poll interval.
func (w *Watcher) isUnpolled(seen infer.Seen, waited, waitedOnClock time.Duration) bool {
	if w.UnpolledPatience == 0 || w.Found.OrdersWithEvent > 0 {
		return false
	}
	return (waited > w.UnpolledPatience || waitedOnClock >= outlook.SlowestPollTime) && w.lacksRelay(seen)
}

// expectsNoEvent reports whether the handlers have done their work, or the events seem to go to another destination.
func (w *Watcher) expectsNoEvent(waited, quietFor time.Duration) bool {
	if w.Target.Handlers != nil {
		areRowsMarked := w.Found.Pending.Value != "" && quietFor >= 3*QuietTime
		return areRowsMarked || w.Found.Handlers.AreKnown() && quietFor >= UsualPollTime
	}
	if w.lacksDestination() {
		return waited >= 3*QuietTime
	}
	if w.OtherDestination == nil {
		return false
	}
	kind := w.OtherDestination(w.Live.Instances.Attempts(), w.Found)
	if brokers.Of(kind).MayBeCache { // a slow relay may still dial its broker, unless it has done its work
		return quietFor >= UsualPollTime && (w.Found.Pending.Value != "" || w.Found.Handlers.AreKnown())
	}
	if kind == brokers.None { // the rows may only be the first stage on the way to a broker
		return quietFor >= UsualPollTime
	}
	return kind != "" && waited >= 3*QuietTime
}

// awaitRelay is [Watcher.Await] for the work of a relay, which may poll only every few minutes. If that work does not come soon,
// and while isMissing returns true, the clock skips the time in which the service is idle.
func (w *Watcher) awaitRelay(ctx context.Context, limit time.Duration, isMissing func() bool, isDone func() (bool, error)) error {
	begin, end := time.Now(), w.Live.Elapsed()+outlook.SlowestPollTime
	return w.Await(ctx, limit, func() (bool, error) {
		if done, err := isDone(); done || err != nil {
			return done, err
		}
		if time.Since(begin) < w.timeBeforeSkip() || !isMissing() {
			return false, nil
		}
		return false, w.Live.SkipWhileIdle(ctx, end)
	})
}

func always() bool { return true }
