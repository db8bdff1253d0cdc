package alarm

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/alarmwatch"
)

const (
	// trafficOrdersWithinTime is how many further orders are placed within the alarm's time.
	trafficOrdersWithinTime = 10
	// MaxTrafficOrders is enough for a watch, which lasts at most twice the alarm's time.
	MaxTrafficOrders = 3 * trafficOrdersWithinTime
)

// traffic paces the orders that go on while an event waits for the alarm.
type traffic struct {
	placeOrder            func(context.Context)
	interval, nextOrderAt time.Duration
}

func newTraffic(placeOrder func(context.Context), now, alarmTime time.Duration) *traffic {
	interval := max(alarmTime/trafficOrdersWithinTime, 2*minInterval)
	// The first order comes between the first two forecasts, and late enough to move the second.
	return &traffic{placeOrder, interval, now + min(interval, alarmwatch.Slack+time.Second)}
}

func (t *traffic) placeOrderIfDue(ctx context.Context, now time.Duration) {
	if now >= t.nextOrderAt {
		t.placeOrder(ctx)
		t.nextOrderAt = now + t.interval
	}
}
