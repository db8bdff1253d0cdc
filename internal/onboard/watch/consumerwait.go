package watch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
)

// These durations count from the consumers' last progress.
const (
	// settlingTime is for work that nothing shows, such as a task that was acknowledged when it began.
	settlingTime = 10 * time.Second
	// taskTime is for a message that the broker still holds.
	taskTime = 30 * time.Second
)

// consumerWork is one look at the consumers.
type consumerWork struct {
	// unsettled counts the messages that the broker holds for them, and steps what they have received, committed and called.
	unsettled, steps int
	// activity counts all rows and messages of the service.
	activity     int
	lacksEffects bool
}

// consumerWait decides when the consumers have done all that they will do.
type consumerWait struct {
	// maxSteps keeps a heartbeat and endless retries from counting as progress.
	maxSteps                        int
	steps, leastUnsettled, activity int
	progressAt, activityAt          time.Duration
}

func (c *consumerWait) isOver(now time.Duration, work consumerWork) bool {
	if steps := min(work.steps, c.maxSteps); steps > c.steps || work.unsettled < c.leastUnsettled {
		c.steps, c.leastUnsettled, c.progressAt = steps, work.unsettled, now
	}
	if work.activity != c.activity {
		c.activity, c.activityAt = work.activity, now
	}
	if work.unsettled > 0 {
		return now-c.progressAt >= taskTime
	}
	isAtRest := !work.lacksEffects && now-c.activityAt >= quietTime
	return isAtRest || now-c.progressAt >= settlingTime
}

// awaitConsumers reads until the consumers have settled their messages and the rows rest, or until nothing makes progress.
func (w *watcher) awaitConsumers(ctx context.Context, read func() (infer.Seen, error), lacksEffects func() bool) error {
	const limit, stepsForMessage = 3 * time.Minute, 4
	begin, wait := time.Now(), consumerWait{maxSteps: stepsForMessage * len(w.consumers()) * len(w.traffic.published())}
	var unsettled map[string]int
	err := w.await(ctx, limit, func() (_ bool, err error) {
		// The broker comes first, so that the rows have the effect of each message that it has seen settled.
		if unsettled, err = w.readUnsettled(ctx); err != nil {
			return false, err
		}
		seen, err := read()
		work := consumerWork{steps: countConsumerSteps(seen), activity: countActivity(seen), lacksEffects: lacksEffects()}
		for _, count := range unsettled {
			work.unsettled += count
		}
		return wait.isOver(time.Since(begin), work) || w.lacksDestination(), err
	})
	w.stuckSubscriptions = slices.AppendSeq(w.stuckSubscriptions, maps.Keys(unsettled))
	return err
}

// readUnsettled returns the subscriptions that have work left, without those that an earlier wait has given up.
func (w *watcher) readUnsettled(ctx context.Context) (countByName map[string]int, err error) {
	if len(w.consumers()) > 0 {
		countByName, err = w.live.UnsettledMessages(ctx)
	}
	maps.DeleteFunc(countByName, func(name string, count int) bool { return count == 0 || slices.Contains(w.stuckSubscriptions, name) })
	return countByName, err
}

func countActivity(seen infer.Seen) int {
	return seen.CountChanges() + len(seen.Messages) + len(seen.Delivered)
}

func countConsumerSteps(seen infer.Seen) int {
	changes, isByConsumer, callCount := slices.Clone(seen.Changes), map[int]bool{}, 0
	for _, p := range seen.Programs {
		changes, callCount = append(changes, p.Changes...), callCount+len(p.Calls)
	}
	for _, c := range changes {
		if c.IsByConsumer {
			isByConsumer[c.Transaction] = true
		}
	}
	return len(seen.Delivered) + len(isByConsumer) + callCount
}

func (w *watcher) lacksEffects() bool { return w.consumerWithoutEffects() != "" }

// readAfterConsumers is [watcher.awaitConsumers] for a caller that has already waited for the relay's rows.
func (w *watcher) readAfterConsumers(ctx context.Context, read func() (infer.Seen, error), lacksEffects func() bool) error {
	if len(w.consumers()) > 0 {
		return w.awaitConsumers(ctx, read, lacksEffects)
	}
	_, err := read()
	return err
}

// readOnceConsumersRest returns what was seen when the consumers have handled their last messages.
func (w *watcher) readOnceConsumersRest(ctx context.Context, orders []infer.Order) (*infer.Seen, error) {
	seen := new(infer.Seen)
	return seen, w.readAfterConsumers(ctx, func() (_ infer.Seen, err error) {
		*seen, err = w.read(ctx, orders)
		return *seen, err
	}, func() bool { return false })
}
