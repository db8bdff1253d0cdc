package watch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
)

// awaitConsumers reads until the outlook has no reason left to wait for the consumers and for the rows.
func (w *Watcher) awaitConsumers(ctx context.Context, read func() (infer.Seen, error), lacksEffects func() bool) error {
	begin := w.Live.Elapsed()
	w.learning.MaySkip = len(w.Target.Services) == 0 // a side service is not on the clock
	w.learning.Begin(begin, len(w.Consumers())*len(w.traffic.published()))
	var unsettled map[string]int
	err := w.Await(ctx, outlook.LongestRealWait, func() (_ bool, err error) {
		for hasSkipped := true; hasSkipped; {
			// The broker comes first, so that the rows have the effect of each message that it has seen settled.
			var hasUntimedJob bool
			if unsettled, hasUntimedJob, err = w.readUnsettled(ctx); err != nil {
				return false, err
			}
			seen, err := read()
			if err != nil {
				return false, err
			}
			work := workOfConsumers(seen, unsettled, lacksEffects())
			work.HasUntimedJob = hasUntimedJob && work.Unsettled > 0
			w.learning.Observe(w.Live.Elapsed(), work)
			if hasSkipped, err = w.skipForTasks(ctx, work, w.Live.Elapsed()-begin); err != nil {
				return false, err
			}
		}
		return len(w.Live.ReasonsToLearn(&w.learning)) == 0 || w.lacksDestination(), nil
	})
	w.stuckSubscriptions = slices.AppendSeq(w.stuckSubscriptions, maps.Keys(unsettled))
	return err
}

// skipForTasks takes the outlook's next step. The polls are measured first, because the steps stretch a short interval.
func (w *Watcher) skipForTasks(ctx context.Context, work outlook.ConsumerWork, waited time.Duration) (bool, error) {
	step := w.learning.NextSkip()
	if step == 0 && w.maySkipForTriedConsumer(work, waited) {
		hasSkipped, err := w.skipOnceIdle(ctx, QuietTime)
		w.Found.HasSkippedForEffect = w.Found.HasSkippedForEffect || hasSkipped
		return hasSkipped, err
	}
	if step == 0 || !w.isPollMeasured && waited < QuietTime {
		return false, nil
	}
	w.measurePoll()
	return w.skipOnceIdle(ctx, step)
}

func (w *Watcher) measurePoll() {
	if !w.isPollMeasured {
		w.Found.Poll, w.isPollMeasured = diagnosis.SteadyPollInterval(w.Live.History()), true
	}
}

// readUnsettled returns the subscriptions that have work left, without those that an earlier wait has given up.
func (w *Watcher) readUnsettled(ctx context.Context) (countByName map[string]int, hasUntimedJob bool, err error) {
	if len(w.Consumers()) > 0 {
		countByName, hasUntimedJob, err = w.Live.UnsettledMessages(ctx)
	}
	maps.DeleteFunc(countByName, func(name string, count int) bool { return count == 0 || slices.Contains(w.stuckSubscriptions, name) })
	return countByName, hasUntimedJob, err
}

func countActivity(seen infer.Seen) int {
	return seen.CountChanges() + len(seen.Messages) + len(seen.Delivered)
}

func workOfConsumers(seen infer.Seen, unsettled map[string]int, lacksEffects bool) outlook.ConsumerWork {
	changes, isByConsumer, callCount := slices.Clone(seen.Changes), map[int]bool{}, 0
	for _, p := range seen.Programs {
		changes, callCount = append(changes, p.Changes...), callCount+len(p.Calls)
	}
	for _, c := range changes {
		if c.IsByConsumer {
			isByConsumer[c.Transaction] = true
		}
	}
	work := outlook.ConsumerWork{Deliveries: len(seen.Delivered), Outputs: len(isByConsumer) + callCount, Activity: countActivity(seen), LacksEffects: lacksEffects}
	for _, count := range unsettled {
		work.Unsettled += count
	}
	return work
}

func (w *Watcher) lacksEffects() bool { return w.consumerWithoutEffects() != "" }

// readAfterConsumers is [Watcher.awaitConsumers] for a caller that has already waited for the relay's rows.
func (w *Watcher) readAfterConsumers(ctx context.Context, read func() (infer.Seen, error), lacksEffects func() bool) error {
	if len(w.Consumers()) > 0 {
		return w.awaitConsumers(ctx, read, lacksEffects)
	}
	_, err := read()
	return err
}

// readOnceConsumersRest returns what was seen when the consumers have handled their last messages.
func (w *Watcher) readOnceConsumersRest(ctx context.Context, orders []infer.Order) (*infer.Seen, error) {
	seen := new(infer.Seen)
	return seen, w.readAfterConsumers(ctx, func() (_ infer.Seen, err error) {
		*seen, err = w.Read(ctx, orders)
		return *seen, err
	}, func() bool { return false })
}
