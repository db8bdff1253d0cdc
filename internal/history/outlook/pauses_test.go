package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// The deadline is 2 seconds, so a missing event is waited for 20 seconds after the pause.
func TestAPauseThatTheEndpointCausesDoesNotCountAgainstTheSender(t *testing.T) {
	for name, c := range map[string]struct {
		with        faults.Refusal
		ending      string
		after, want time.Duration
	}{
		"an error asks for no pause":          {brokers.ServiceUnavailable, history.WireReply, tick, 20 * second},
		"Retry-After":                         {brokers.TooManyRequests, history.WireReply, tick, 21 * second},
		"the sender gives up a slow answer":   {brokers.SlowAnswer, history.WireClose, 30 * second, 50 * second},
		"the sender waits for a slow answer":  {brokers.SlowAnswer, history.WireReply, 35 * second, 55 * second},
		"a slow answer is lost with its link": {brokers.SlowAnswer, history.WireOpaque, tick, 55 * second},
	} {
		w := newWorld(t, stated())
		w.events[0].Trial.Destination = brokers.HTTP
		w.fold = New(nil)
		for i := range w.events {
			w.fold.Observe(&w.events[i])
		}
		w.place("o1")
		end := w.request(history.Wire{Link: relayToBroker, Label: "publish", RefusedWith: string(c.with)})
		end.Wire.What = c.ending
		w.after(c.after, func() { w.add(end) })
		wantAbout(t, name+": the first probe came", w.waitForVerdict().probeAt[history.ProbeTime], c.want)
	}
}
