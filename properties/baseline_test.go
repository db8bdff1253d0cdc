package properties

import (
	"maps"
	"testing"
)

func TestBaselineIsOfAnEarnedPass(t *testing.T) {
	b := BaselineOf(complete("o1", "o2").end())
	if b == nil || !maps.Equal(b.Events, map[string]int{"o1": 1, "o2": 1}) {
		t.Errorf("the baseline of a complete run is %+v", b)
	}
	for name, h := range map[string][]Event{
		"nothing":           nil,
		"faults":            beginWithFault(killMark, "o1").place("o1").relay("o1").apply("o1").killRelay().drain(BasisComplete).end(),
		"a lost event":      begin("o1").place("o1").drain(BasisPendingZero).end(),
		"a history cut off": complete("o1").end()[:5],
	} {
		if b := BaselineOf(h); b != nil {
			t.Errorf("%s: the baseline is %+v, want none", name, b)
		}
	}
}

// A consumer that applies an event after acknowledging it reads the event from its own table.
func TestBaselineKnowsWhoAppliesLater(t *testing.T) {
	write := Wire{What: WireReply, Write: true, Rows: 1}
	for name, c := range map[string]struct {
		before, after int // rows written around the acknowledgement
		want          bool
	}{"before": {1, 0, false}, "after": {0, 1, true}, "a table of its own": {1, 1, true}} {
		b := begin("o1").place("o1").relay("o1")
		b.next("consumer.0/broker", "deliver", Wire{What: WirePush, Order: "o1", EventID: "e-o1", Position: 1, Consumer: "kitchen"})
		for range c.before {
			b.next("consumer.0/postgres", "insert inbox", request, write)
		}
		b.next("consumer.0/broker", "ack", Wire{What: WireOneWay, Position: 1, Consumer: "kitchen"})
		for range c.after {
			b.next("consumer.0/postgres", "insert effects", request, write)
		}
		b.effect("kitchen", "o1", 1).effect("billing", "o1", 1)
		got := BaselineOf(b.drain(BasisComplete).end())
		if got == nil || got.Later > 0 != c.want {
			t.Errorf("%s: %+v, want later: %t", name, got, c.want)
		}
	}
}
