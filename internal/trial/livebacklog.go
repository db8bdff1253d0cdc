package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// ReasonsToLearn asks the trial's outlook why the consumers may still do something.
func (l *Live) ReasonsToLearn(learning *outlook.Learning) []outlook.Reason {
	return recorder.Ask(l.trial.recorder, func(f *outlook.Fold, _ time.Duration) []outlook.Reason { return f.ReasonsToLearn(learning) })
}

// HoldEvents keeps all events in the state until the hold is released.
func (l *Live) HoldEvents(state manifest.EventState) *wire.MessageHold {
	return workload.HoldEvents(l.trial.proxyBoard, l.Publisher, l.Guests(), state)
}

// UnsettledMessages returns how many messages each of the broker's subscriptions has yet to receive or to acknowledge.
// The second result is [outlook.ConsumerWork.HasUntimedJob].
func (l *Live) UnsettledMessages(ctx context.Context) (countBySubscription map[string]int, hasUntimedJob bool, _ error) {
	consumers, err := l.trial.ledgers.Stream.Consumers(ctx)
	countBySubscription = map[string]int{}
	isAnyTimed := false
	for _, c := range consumers {
		countBySubscription[c.Name] += c.Pending + c.AckPending
		hasUntimedJob = hasUntimedJob || c.AckPending > 0
		isAnyTimed = isAnyTimed || !c.IsUntimed && c.Pending+c.AckPending > 0
	}
	return countBySubscription, hasUntimedJob && !isAnyTimed, err
}
