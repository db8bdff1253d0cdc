package history

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestAnEventIsExcusedByATraceAndAFailedAttempt(t *testing.T) {
	const link = "relay.0/broker"
	wire := func(what, order, err string) Event {
		return Event{Wire: &Wire{Link: link, Conn: 1, Exchange: 1, What: what, Label: "publish", Order: order, Error: err}}
	}
	fault := func(what string, kind faults.Kind, on string, unaware int) Event {
		return Event{Fault: &Fault{What: what, Do: string(kind), On: on, Unaware: unaware}}
	}
	trace := func(orders ...string) Event {
		return Event{Ledger: &Ledger{Name: LedgerGivenUp, GivenUp: orders}}
	}
	call := Event{Call: &Call{Order: "o1"}}
	request, refusal := wire(WireRequest, "o1", ""), wire(WireReply, "", "503")
	cut, healed := fault(FaultFired, faults.Cut, link, 0), fault(FaultHealed, faults.Cut, link, 0)
	timeProbe := Event{Probe: &Probe{Columns: []string{"outbox.failed_at"}}}
	type events = []Event
	for _, c := range []struct {
		name      string
		events    events
		isExcused bool
	}{
		{"refused", events{call, request, refusal, trace("o1")}, true},
		{"never answered", events{call, wire(WireHeld, "o1", ""), trace("o1")}, true},
		{"without a trace", events{call, request, refusal, trace()}, false},
		{"without an attempt", events{call, trace("o1")}, false},
		{"acknowledged", events{call, request, wire(WireReply, "", ""), trace("o1")}, false},
		{"sent without asking for an answer", events{call, wire(WireOneWay, "o1", ""), trace("o1")}, false},
		{"another order was refused", events{call, wire(WireRequest, "o2", ""), refusal, trace("o1")}, false},
		{"during an outage", events{cut, call, trace("o1"), healed}, true},
		{"after an outage", events{cut, healed, call, trace("o1")}, false},
		{"before an outage", events{call, trace("o1"), cut, healed, trace("o1", "o2")}, false},
		{"on a silent connection", events{fault(FaultFired, faults.Silence, link, 0), fault(FaultHealed, faults.Silence, link, 1), call, trace("o1")}, true},
		{"during a restart of the broker", events{call, fault(FaultFired, faults.RestartServer, "broker", 0), trace("o1")}, true},
		{"after a kill", events{call, fault(FaultFired, faults.Kill, "relay.0", 0), trace("o1")}, false},
		{"after a cut from Postgres", events{call, fault(FaultFired, faults.Cut, "relay.0/postgres", 0), trace("o1")}, false},
		{"taken up again", events{call, request, refusal, trace("o1"), trace()}, false},
		{"cleaned up after the time was moved", events{call, request, refusal, trace("o1"), timeProbe, trace()}, true},
	} {
		h := slices.Concat(events{{Trial: &Trial{GivesUp: true, Roles: []string{"app", "relay"}}}}, c.events)
		for i := range h {
			h[i].Seq = i + 1
		}
		if got := GiveUpsOf(h).Excused(nil)["o1"]; got != c.isExcused {
			t.Errorf("%s: excused is %v, want %v", c.name, got, c.isExcused)
		}
	}
}
