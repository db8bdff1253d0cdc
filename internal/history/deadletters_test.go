package history

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestADeadLetterExcusesOnlyTheConsumerThatLeftIt(t *testing.T) {
	on := func(conn int, link string) func(what, label string) Event {
		return func(what, label string) Event {
			return Event{Wire: &Wire{Link: link, Conn: conn, What: what, Label: label, Tag: 1, EventID: "e"}}
		}
	}
	a, b := on(1, "consumers.a.0/broker"), on(2, "consumers.b.0/broker")
	fault, ackOfA, ackOfB := Event{Fault: &Fault{What: FaultFired}}, a(WireOneWay, "ack"), b(WireOneWay, "ack")
	moved, copied := DeadLetter{Queue: "aside", EventID: "e"}, DeadLetter{Queue: "aside", EventID: "e", IsCopy: true}
	for name, c := range map[string]struct {
		events  []Event
		letters []DeadLetter
		want    string
	}{
		"b has acknowledged":  {[]Event{fault, ackOfB}, []DeadLetter{moved}, "a"},
		"no fault":            {[]Event{ackOfB}, []DeadLetter{moved}, ""},
		"another queue":       {[]Event{fault, ackOfB}, []DeadLetter{{Queue: "other", EventID: "e"}}, ""},
		"another event":       {[]Event{fault, ackOfB}, []DeadLetter{{Queue: "aside", EventID: "f"}}, ""},
		"one letter for two":  {[]Event{fault}, []DeadLetter{moved}, ""},
		"a letter for each":   {[]Event{fault}, []DeadLetter{moved, moved}, "ab"},
		"a copy by b":         {[]Event{fault, b(WireRequest, "publish"), ackOfA, ackOfB}, []DeadLetter{copied}, "b"},
		"a copy by the relay": {[]Event{fault, ackOfB}, []DeadLetter{copied}, ""},
	} {
		trial := &Trial{Consumers: []string{"a", "b"}, Programs: map[faults.Role][]string{"consumers.a": {"a"}, "consumers.b": {"b"}}, DeadLetterQueues: []string{"aside"}}
		p := ParkingOf(slices.Concat([]Event{{Trial: trial}, a(WirePush, "deliver"), b(WirePush, "deliver")}, c.events, []Event{{Ledger: &Ledger{Name: LedgerDeadLetters, DeadLetters: c.letters}}}))
		got := ""
		for _, consumer := range trial.Consumers {
			if p.Accepts(p.QueuesOf("e", consumer, func(string) bool { return true })...) {
				got += consumer
			}
		}
		if got != c.want {
			t.Errorf("%s: %q are excused, want %q", name, got, c.want)
		}
	}
}
