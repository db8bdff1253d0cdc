package trial

import "context"

// UnsettledMessages returns how many messages each of the broker's subscriptions has yet to receive or to acknowledge.
func (l *Live) UnsettledMessages(ctx context.Context) (countBySubscription map[string]int, _ error) {
	consumers, err := l.trial.ledgers.Stream.Consumers(ctx)
	countBySubscription = map[string]int{}
	for _, c := range consumers {
		countBySubscription[c.Name] += c.Pending + c.AckPending
	}
	return countBySubscription, err
}
