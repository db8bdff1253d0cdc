package gate

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAMessageForAConsumerThatIsDownWaitsOnEitherClock(t *testing.T) {
	for killed, want := range map[string]int{"consumer.0": 0, "relay.0": 1} {
		timers := RealTimers([]history.Event{
			{Fault: &history.Fault{What: history.FaultFired, Do: "kill", On: killed}},
			{Ledger: &history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Unacked: 1}}, AckTimeout: time.Minute}},
			{Clock: &history.ClockSkip{By: time.Hour, IsUncounted: true}},
		})
		if len(timers) != want {
			t.Errorf("while %s is down, the timers are %v, want %d", killed, timers, want)
		}
	}
}

func TestOnlyATransactionThatStaysOpenWaitsForTheDatabasesTimeout(t *testing.T) {
	wire := func(what string, exchange uint64, label, ended string) history.Event {
		return history.Event{Kind: history.KindWire, Wire: &history.Wire{Link: "relay.0/postgres", Conn: 1, What: what, Exchange: exchange, Label: label, N: 1, Ended: ended}}
	}
	setsTimeout := func(conn int) []history.Event {
		e := wire(history.WireRequest, 3, "set", "")
		e.Wire.Conn, e.Wire.TransactionTimeout = conn, time.Minute
		return []history.Event{e}
	}
	for name, c := range map[string]struct {
		timeout time.Duration
		end     []history.Event
		want    int
	}{
		"left open":         {time.Minute, nil, 1},
		"no timeout":        {0, nil, 0},
		"the session's own": {0, setsTimeout(1), 1},
		"another session's": {0, setsTimeout(2), 0},
		"closed":            {time.Minute, []history.Event{wire(history.WireClose, 0, "", "")}, 0},
		"committed":         {time.Minute, []history.Event{wire(history.WireRequest, 3, "commit", ""), wire(history.WireReply, 3, "commit", history.EndedCommit)}, 0},
	} {
		h := slices.Concat([]history.Event{
			{Kind: history.KindTrial, Trial: &history.Trial{TransactionTimeout: c.timeout}},
			wire(history.WireRequest, 1, "begin", ""), wire(history.WireReply, 1, "begin", ""),
			wire(history.WireRequest, 2, "select outbox", ""), wire(history.WireReply, 2, "select outbox", ""),
		}, c.end, []history.Event{{Kind: history.KindClock, Clock: &history.ClockSkip{By: time.Hour}}})
		for i := range h {
			h[i].Seq = i + 1
		}
		if timers := RealTimers(h); len(timers) != c.want {
			t.Errorf("%s: the timers are %v, want %d", name, timers, c.want)
		}
	}
}

func TestATimeoutMayEndWithTheTransactionThatSetIt(t *testing.T) {
	for want, labels := range map[time.Duration][]string{
		time.Second: {"begin", "set", "select outbox"},
		time.Minute: {"begin", "set", "commit", "begin", "select outbox"},
	} {
		h := []history.Event{{Kind: history.KindTrial, Trial: &history.Trial{TransactionTimeout: time.Minute}}}
		for i, label := range labels {
			request := history.Wire{Link: "relay.0/postgres", Conn: 1, What: history.WireRequest, Exchange: uint64(i + 1), Label: label, N: 1}
			reply := request
			switch reply.What = history.WireReply; label {
			case "set":
				request.TransactionTimeout = time.Second
			case "commit":
				reply.Ended = history.EndedCommit
			}
			h = append(h, history.Event{Kind: history.KindWire, Wire: &request}, history.Event{Kind: history.KindWire, Wire: &reply})
		}
		h = append(h, history.Event{Kind: history.KindClock, Clock: &history.ClockSkip{By: time.Hour}})
		for i := range h {
			h[i].Seq = i + 1
		}
		if timers := RealTimers(h); len(timers) != 1 || timers[0].Length != want {
			t.Errorf("after %v the timers are %v, want one of %v", labels, timers, want)
		}
	}
}
