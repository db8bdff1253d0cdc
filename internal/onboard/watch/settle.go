package watch

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

// patience is how long the explorer waits for what the first orders have shown to come much sooner.
func (x *explorer) patience() time.Duration {
	return 3*max(min(x.Found.Poll, EventPatience), x.Found.Delay) + commitPatience
}

// awaitRows waits until the last of the orders has a row, if its answer has announced a later commit.
func (x *explorer) awaitRows(ctx context.Context, orders []*trackedOrder) (study *infer.Study, err error) {
	last := orders[len(orders)-1]
	err = x.Await(ctx, commitPatience, func() (_ bool, err error) {
		study, err = x.study(ctx)
		return err != nil || !last.Steps[0].IsAcceptedForLater || len(study.AddedOrders(&last.Timeline)) > 0, err
	})
	return study, err
}

// awaitEventsOfPlace waits until each new order has as many messages as the first orders had, and their effects.
func (x *explorer) awaitEventsOfPlace(ctx context.Context, orders []*trackedOrder) error {
	err := x.awaitRelay(ctx, x.patience(), always, func() (bool, error) {
		countEvents, err := x.eventCounter(ctx)
		return err != nil || !slices.ContainsFunc(orders, func(o *trackedOrder) bool {
			return countEvents(&o.Timeline) < x.messagesOfPlace
		}), err
	})
	if err != nil || len(x.Consumers()) == 0 || x.areEffectsUnsteady {
		return err
	}
	// A trial waits for the effects too, so a request must not work here only because it was quicker than a consumer.
	return x.Await(ctx, x.patience(), func() (bool, error) {
		study, err := x.study(ctx)
		x.areEffectsUnsteady = err == nil && slices.ContainsFunc(orders, func(o *trackedOrder) bool { return !study.IsHandled(&o.Timeline, x.Found.Keys) })
		return !x.areEffectsUnsteady, err
	})
}

// settle waits until the events of the orders' last step are out. Silence alone does not show that there is none. So one
// more order is placed: when its event is out and nothing is pending, the relay has passed all earlier rows.
func (x *explorer) settle(ctx context.Context, orders []*trackedOrder) error {
	place, changedAt, count, pending := x.operations[0], x.Live.Elapsed(), -1, 0
	// If the service takes no further order, the pending query and the silence have to do.
	if err := x.prepareOrders(ctx, place, len(place.orders)+1); err != nil && !errors.As(err, new(*earlierRefusal)) {
		return err
	}
	err := x.awaitOnClock(ctx, x.patience(), func() (bool, error) {
		countEvents, err := x.eventCounter(ctx)
		if err != nil {
			return false, err
		}
		n := 0
		for _, o := range orders {
			n += countEvents(&o.Timeline)
		}
		if n != count { // the first look counts as no change, because the wait for the new order was quiet too
			changedAt, count = map[bool]time.Duration{true: changedAt, false: x.Live.Elapsed()}[count < 0], n
		}
		pending, _ = x.countPending(ctx)
		return pending <= x.stuckCount && x.Live.Elapsed()-changedAt >= QuietTime, nil
	})
	for _, o := range orders {
		o.Steps[len(o.Steps)-1].IsUnfinished = pending > x.stuckCount
	}
	x.stuckCount = pending
	return err
}

// countPending returns 0 and false if there is no pending query, or if it fails.
func (x *explorer) countPending(ctx context.Context) (count int, works bool) {
	if x.Found.Pending.Value == "" {
		return 0, false
	}
	value, err := database.QueryValue(ctx, x.Live.DB, x.Found.Pending.Value)
	n, isCount := database.Count(value)
	return int(n), err == nil && isCount
}
