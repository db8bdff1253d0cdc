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

func TestACommitThatMatchesNoExchangeLeavesTheRequestItsCells(t *testing.T) {
	for name, committedAt := range map[string]time.Duration{"during its exchange": 4500 * time.Microsecond, "after its reply": 5500 * time.Microsecond} {
		h := newTape("app")
		h.add(history.Event{Kind: history.KindCall, Call: &history.Call{Op: history.OpPlace, Order: "o1"}})
		h.exchange("app.0/postgres", 1, 1, "insert orders", 1, "", true)
		h.exchange("app.0/postgres", 1, 2, "commit", 1, history.EndedCommit, false)
		h.add(history.Event{Kind: history.KindAnswer, Answer: &history.Answer{Order: "o1"}})
		commit := history.Commit{At: committedAt, Call: "o1", Rows: []history.Changed{{Table: "orders", Kind: history.ChangeInsert, Orders: []string{"o1"}}}}
		h.add(history.Event{Kind: history.KindLedger, Ledger: &history.Ledger{Name: history.LedgerCommits, Final: true, Commits: []history.Commit{commit}}})
		for i := range h.events {
			h.events[i].At = time.Duration(i) * time.Millisecond
		}
		if got := parseRecording(h.recording()).appExchangesOf("o1", 0); len(got) != 2 {
			t.Errorf("a commit %s leaves %d exchanges, want the insert and the commit", name, len(got))
		}
	}
}
