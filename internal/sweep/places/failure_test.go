package places

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAKillBeforeThePublishPointsAtTheClaim(t *testing.T) {
	for what, want := range map[string]bool{history.WireHeld: true, history.WireRequest: false} {
		v := history.NewView([]history.Event{
			{Seq: 1, Kind: history.KindCall, Call: &history.Call{Op: history.OpPlace, Order: "o1"}},
			{Seq: 2, Kind: history.KindWire, Wire: &history.Wire{Link: "relay.0/broker", Conn: 1, Exchange: 1, What: what, Label: "publish", N: 1, Order: "o1"}},
		})
		f := failure{Bug: Bug{Violation: properties.Violation{Order: "o1"}}, view: v, fault: faults.Fault{Do: faults.Kill}, fired: &history.Event{Seq: 3}}
		if got := f.firedBeforePublish(); got != want {
			t.Errorf("a publish that is %s: got %v, want %v", what, got, want)
		}
	}
}
