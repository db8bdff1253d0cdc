package recorder

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

type nackCounter struct {
	broker.Stream
	count int
}

func (c *nackCounter) ObserveNack() { c.count++ }

func TestOnlyANackWithRequeueReachesTheStream(t *testing.T) {
	for _, test := range []struct {
		label, flag string
		want        int
	}{{"nack", "requeue", 1}, {"nack", "multiple", 0}, {"reject", "requeue", 0}} {
		stream, r := &nackCounter{}, New(nil, nil, time.Now)
		r.ReportPublishesTo(stream)
		r.Observe(wire.Observation{Kind: wire.OneWay, Event: frame.Event{Label: test.label, Message: &frame.Message{Header: map[string][]string{test.flag: {"true"}}}}})
		if stream.count != test.want {
			t.Errorf("%s with %s was reported %d times, want %d", test.label, test.flag, stream.count, test.want)
		}
	}
}
