package plan

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// runWithEvents has the calls o1, o2 and so on. Each has one event of the given type, and all have the same traffic.
func runWithEvents(types ...string) *parsedRun {
	t := newTape("app", "relay", "consumer")
	for i, eventType := range types {
		n, token := i+1, fmt.Sprint("o", i+1)
		operation := &history.Operation{Name: fmt.Sprint("route", n), Order: token, Events: []string{eventType}}
		t.add(history.Event{Kind: history.KindCall, Call: &history.Call{Op: history.OpPlace, Order: token, Operation: operation}})
		first := len(t.events)
		t.exchange("relay.0/broker", 1, n, "publish", n, "", true)
		t.wire("consumer.0/broker", 2, history.WirePush, 2*n, "deliver", n, "", false)
		t.exchange("consumer.0/broker", 2, 2*n+1, "ack", n, "", true)
		for _, e := range t.events[first:] {
			e.Wire.Order, e.Wire.EventID = token, token
		}
	}
	for i := range t.events {
		t.events[i].At = time.Duration(i) * time.Millisecond
	}
	return parseRecording(t.recording())
}

func TestEachHandlerHasItsOwnStepsAndTheRelayIsShared(t *testing.T) {
	ofHandler := []eventpath.Kind{eventpath.Delivery, eventpath.Acknowledgement}
	for _, c := range []struct {
		first, second string
		want          []eventpath.Kind
	}{
		{"Booked", "Cancelled", ofHandler},
		{history.AnyType, history.AnyType, ofHandler},
		{"Booked", "Booked", nil},
	} {
		run, isCovered := runWithEvents(c.first, c.second), map[string]bool{}
		run.takeUncoveredSteps("o1", isCovered)
		var got []eventpath.Kind
		for _, step := range run.takeUncoveredSteps("o2", isCovered) {
			got = append(got, step.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q after %q gets faults at %v, want %v", c.second, c.first, got, c.want)
		}
	}
}
