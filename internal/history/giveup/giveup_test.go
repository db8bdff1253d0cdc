package giveup

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAnEventIsExcusedByATraceAndAFailedAttempt(t *testing.T) {
	const link = "relay.0/broker"
	wire := func(what, order, err string) history.Event {
		return history.Event{Wire: &history.Wire{Link: link, Conn: 1, Exchange: 1, What: what, Label: "publish", Order: order, Error: err}}
	}
	fault := func(what string, kind faults.Kind, on string, unaware int) history.Event {
		return history.Event{Fault: &history.Fault{What: what, Do: string(kind), On: on, Unaware: unaware}}
	}
	trace := func(orders ...string) history.Event {
		return history.Event{Ledger: &history.Ledger{Name: history.LedgerGivenUp, GivenUp: orders}}
	}
	call := history.Event{Call: &history.Call{Order: "o1"}}
	request, refusal := wire(history.WireRequest, "o1", ""), wire(history.WireReply, "", "503")
	cut, healed := fault(history.FaultFired, faults.Cut, link, 0), fault(history.FaultHealed, faults.Cut, link, 0)
	timeProbe := history.Event{Probe: &history.Probe{Columns: []string{"outbox.failed_at"}}}
	type events = []history.Event
	for _, c := range []struct {
		name      string
		events    events
		isExcused bool
	}{
		{"refused", events{call, request, refusal, trace("o1")}, true},
		{"never answered", events{call, wire(history.WireHeld, "o1", ""), trace("o1")}, true},
		{"without a trace", events{call, request, refusal, trace()}, false},
		{"without an attempt", events{call, trace("o1")}, false},
		{"acknowledged", events{call, request, wire(history.WireReply, "", ""), trace("o1")}, false},
		{"sent without asking for an answer", events{call, wire(history.WireOneWay, "o1", ""), trace("o1")}, false},
		{"another order was refused", events{call, wire(history.WireRequest, "o2", ""), refusal, trace("o1")}, false},
		{"during an outage", events{cut, call, trace("o1"), healed}, true},
		{"after an outage", events{cut, healed, call, trace("o1")}, false},
		{"before an outage", events{call, trace("o1"), cut, healed, trace("o1", "o2")}, false},
		{"on a silent connection", events{fault(history.FaultFired, faults.Silence, link, 0), fault(history.FaultHealed, faults.Silence, link, 1), call, trace("o1")}, true},
		{"during a restart of the broker", events{call, fault(history.FaultFired, faults.RestartServer, "broker", 0), trace("o1")}, true},
		{"after a kill", events{call, fault(history.FaultFired, faults.Kill, "relay.0", 0), trace("o1")}, false},
		{"after a cut from Postgres", events{call, fault(history.FaultFired, faults.Cut, "relay.0/postgres", 0), trace("o1")}, false},
		{"taken up again", events{call, request, refusal, trace("o1"), trace()}, false},
		{"cleaned up after the time was moved", events{call, request, refusal, trace("o1"), timeProbe, trace()}, true},
	} {
		h := slices.Concat(events{{Trial: &history.Trial{GivesUp: true, Roles: []string{"app", "relay"}}}}, c.events)
		for i := range h {
			h[i].Seq = i + 1
		}
		if got := Track(h).Excused(nil)["o1"]; got != c.isExcused {
			t.Errorf("%s: excused is %v, want %v", c.name, got, c.isExcused)
		}
	}
}
