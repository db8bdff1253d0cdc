package wire

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestASuspendedBoardLetsATransactionEnd(t *testing.T) {
	s, tr := serve(t), newTrial(t)
	c := dial(t, tr.link(relay0, s))
	c.ask("begin")
	if tr.Suspend(false); tr.IsAtRest() {
		t.Error("a connection is at rest in its transaction")
	}
	c.ask("claim", "commit")
	tr.until("the connection is at rest", tr.IsAtRest)
	seen := len(tr.lines())
	c.send("poll")
	tr.Renew(Options{OnObservation: func(o Observation) { tr.write("next " + o.Kind + " " + o.Label) }}, nil, func([]Observation) {})
	tr.Resume()
	c.want("+")
	if got := tr.lines()[seen:]; !slices.Equal(got, []string{"next request poll", "next reply poll"}) {
		t.Errorf("what came while the board was suspended is recorded as %q", got)
	}
}

func TestARenewedBoardCountsOnFromTheStartup(t *testing.T) {
	second := faults.Point{Link: relay0, Label: "claim", N: 2, Moment: faults.Before}
	s, tr := serve(t), newTrial(t)
	c := dial(t, tr.link(relay0, s))
	c.ask("claim")
	startup := tr.CountsOf(relay0.Instance)
	first := second
	if first.N = 1; !startup.HasPassed(first) || startup.HasPassed(second) {
		t.Errorf("the startup has had the first claim: %t, and the second: %t", startup.HasPassed(first), startup.HasPassed(second))
	}
	c.ask("claim", "claim")
	tr.Suspend(false)
	tr.Renew(tr.options, []Counts{startup}, func(open []Observation) {
		if len(open) != 1 || open[0].Link != relay0 {
			t.Errorf("the open connections are %+v", open)
		}
	})
	if err := tr.ScheduleFaults([]faults.Fault{{At: &second, Do: faults.Hang}}); err != nil || !tr.CanRenew() {
		t.Fatalf("before the fault, the board can be renewed: %t: %v", tr.CanRenew(), err)
	}
	tr.Resume()
	c.send("claim")
	if fired := tr.wait(); fired.RequestNumber != 2 || tr.CanRenew() {
		t.Errorf("the fault fired at #%d, and the board can be renewed during it: %t", fired.RequestNumber, tr.CanRenew())
	}
}
