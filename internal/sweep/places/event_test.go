package places

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAConsumerOfTwoEventsShowsTheStepsOfTheOneThatFailed(t *testing.T) {
	logOf := func(messages ...history.Message) history.Event {
		return history.Event{Ledger: &history.Ledger{Name: history.LedgerLog, Final: true, Log: messages}}
	}
	// The consumer fetches both events, and acknowledges the second first.
	events := []history.Event{{Trial: &history.Trial{}}}
	kinds := []eventpath.Kind{eventpath.Delivery, eventpath.Delivery, eventpath.Effect, eventpath.Acknowledgement, eventpath.Acknowledgement, eventpath.Effect}
	for i, w := range []history.Wire{{Order: "o1", EventID: "a", Tag: 1}, {Order: "o1", EventID: "b", Tag: 2}, {}, {Tag: 2}, {Tag: 1}, {}} {
		w.Link, w.What, w.Conn, w.Exchange = "consumer.0/broker", history.WireOneWay, 1, uint64(i+1)
		events = append(events, history.Event{Seq: i + 1, Wire: &w})
	}
	calm := history.NewView(append(events, logOf(history.Message{Order: "o1", EventID: "a", Type: "Placed"}, history.Message{Order: "o1", EventID: "b", Type: "Billed"})))
	var path []eventpath.Step
	for i, x := range calm.Exchanges() {
		path = append(path, eventpath.Step{Kind: kinds[i], Exchanges: history.Exchanges{x}})
	}
	failed := []history.Event{events[0], logOf(history.Message{Order: "o2", EventID: "x", Type: "Billed"}, history.Message{Order: "o2", EventID: "y", Type: "Placed"})}
	for eventID, want := range map[string]string{"y": "[1 3 5]", "x": "[2 6 4]", "unknown": "[1 2 3 4 5 6]"} {
		var got []int
		for _, s := range (Bug{Violation: properties.Violation{Order: "o2", EventID: eventID}, History: failed}).withoutOtherEvents(calm, "o1", path) {
			got = append(got, s.Last().First.Seq)
		}
		if fmt.Sprint(got) != want {
			t.Errorf("the event %s has the steps %v, want %s", eventID, got, want)
		}
	}
}
