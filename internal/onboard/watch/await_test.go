package watch

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
)

func TestTheMessagesOfEarlierOrdersDoNotEndTheWait(t *testing.T) {
	marked := infer.Keys{Pending: infer.Key{Value: "SELECT count(*) FROM outbox"}, OutboxRowCount: 7}
	for name, c := range map[string]struct {
		keys         infer.Keys
		messageCount int
		quietFor     time.Duration
		want         bool
	}{
		"a message for each row":      {marked, 7, QuietTime, true},
		"three rows are only claimed": {marked, 4, QuietTime, false},
		"some rows have no message":   {marked, 4, UsualPollTime, true},
		"the relay is at work":        {marked, 7, 0, false},
		"no row is marked":            {infer.Keys{}, 7, UsualPollTime, false},
	} {
		seen := infer.Seen{Orders: make([]infer.Order, watchedOrderCount), Messages: make([]infer.Message, c.messageCount)}
		if got := hasSentAllRows(c.keys, seen, c.quietFor); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
