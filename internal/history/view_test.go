package history

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestViewOfAnEmptyHistory(t *testing.T) {
	v := NewView(nil)
	if v.Publisher() != faults.App || v.Drain != nil || v.Call("o1") != nil || v.FinalReading(LedgerLog) != nil || v.LatestReading(LedgerLog).Name != "" ||
		len(v.Exchanges())+len(v.ExchangesAsSent())+len(v.Commits())+len(v.Trial.Orders) > 0 {
		t.Errorf("the view is not empty: %+v", v)
	}
}

func TestViewSortsEventsBySubject(t *testing.T) {
	const link = "relay.0/postgres"
	process := func(what string) Event { return Event{Process: &Process{Instance: "relay.0", What: what}} }
	wire := func(what string, exchange uint64) Event {
		return Event{Wire: &Wire{Link: link, Conn: 1, What: what, Exchange: exchange}}
	}
	h := []Event{
		0:  {Trial: &Trial{Roles: []string{"app", "relay"}}},
		1:  process(ProcessStarted),
		2:  wire(WireOpen, 0),
		3:  process(ProcessReady),
		4:  {Call: &Call{Order: "o1"}},
		5:  wire(WireHeld, 1),
		6:  wire(WireRequest, 2),
		7:  wire(WireRequest, 1),
		8:  {Fault: &Fault{Index: 3, What: FaultFired, Do: "kill", On: "relay.0"}},
		9:  process(ProcessKilled),
		10: process(ProcessStarted),
		11: {Fault: &Fault{Index: 3, What: FaultHealed}},
		12: {Ledger: &Ledger{Name: LedgerLog, Final: true}},
		13: {Ledger: &Ledger{Name: LedgerLog}},
	}
	for i := range h {
		h[i].Seq = i + 1
	}
	v := NewView(h)
	if v.Publisher() != faults.Relay || v.Call("o1") != &h[4] || v.Answer("o1") != nil {
		t.Errorf("publisher %s, call %v, answer %v", v.Publisher(), v.Call("o1"), v.Answer("o1"))
	}
	if len(v.ProcessRuns) != 2 || v.ProcessRuns[0] != (ProcessRun{"relay.0", &h[1], &h[2], &h[3], &h[9]}) || v.ProcessRuns[1] != (ProcessRun{Instance: "relay.0", Started: &h[10]}) {
		t.Errorf("lives: %+v", v.ProcessRuns)
	}
	if len(v.Faults) != 1 || v.Faults[0] != (FaultRecord{Index: 3, Kind: faults.Kill, On: "relay.0", Fired: &h[8], Healed: &h[11]}) {
		t.Errorf("faults: %+v", v.Faults)
	}
	if v.ExchangesAsSent()[0].First != &h[6] || v.Exchanges()[0].First != &h[5] {
		t.Error("a held request comes to the proxy first, and is sent last")
	}
	if v.FinalReading(LedgerLog) != h[12].Ledger || v.LatestReading(LedgerLog) != h[13].Ledger || len(v.Readings(LedgerLog)) != 2 {
		t.Errorf("readings: %v", v.Readings(LedgerLog))
	}
}

func TestOnlyTheDropOfTheNamedMessageCounts(t *testing.T) {
	p := faults.Point{Link: faults.Relay.Instance(faults.Any).To(faults.Broker), Label: "publish"}
	for want, wires := range map[bool][]Wire{
		true: {{Link: "relay.1/broker", What: WireDropped, Label: "publish"}},
		false: {
			{Link: "relay.0/broker", What: WireRequest, Label: "publish"},
			{Link: "relay.0/broker", What: WireDropped, Label: "ping"},
			{Link: "app.0/broker", What: WireDropped, Label: "publish"},
		},
	} {
		for _, w := range wires {
			if got := HasDropped([]Event{{Wire: &w}}, p); got != want {
				t.Errorf("%+v: got %t", w, got)
			}
		}
	}
}
