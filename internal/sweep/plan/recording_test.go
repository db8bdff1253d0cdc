package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// TestNoFaultFiresWhileSlotsAreWaitedFor: what a relay confirms only then is no cell,
// because the faults of a trial that comes so far are disarmed.
func TestNoFaultFiresWhileSlotsAreWaitedFor(t *testing.T) {
	tape := newTape("app", "relay")
	tape.exchange("relay.0/broker", 1, 1, "publish", 1, "", false)
	tape.add(properties.Event{Kind: properties.KindLedger, Ledger: &properties.Ledger{Name: properties.LedgerSlots}})
	tape.wire("relay.0/postgres", 2, properties.WireOneWay, 1, "status", 1, "", false)
	all := history.ReadTraffic(tape.events).Completed
	if len(all) != 1 || all[0].Label != "publish" {
		t.Errorf("the exchanges are %+v", all)
	}
}

func TestAnotherInstanceMayTakeTheWork(t *testing.T) {
	h := newTape("app")
	h.exchange("app.1/broker", 2, 1, "publish", 1, "", true)
	for text, want := range map[string]bool{
		`app.0/broker "publish" #2 before`:   true,
		`app.1/broker "publish" #2 before`:   false, // it had one, and no second
		`app.*/broker "publish" #2 before`:   false,
		`app.0/postgres "publish" #1 before`: false,
		`app.0/broker "connect" #1 before`:   false,
	} {
		if got := OtherReplicaHadExchange(h.recording().History, faults.Fault{At: point(t, text), Do: faults.Cut}); got != want {
			t.Errorf("%s: %t, want %t", text, got, want)
		}
	}
	with := newTape("app", "relay")
	with.exchange("app.1/broker", 2, 1, "publish", 1, "", true)
	if OtherReplicaHadExchange(with.recording().History, faults.Fault{At: point(t, `app.0/broker "publish" #2 before`), Do: faults.Cut}) {
		t.Error("an app beside a relay has orders of its own")
	}
}

func TestOnlyAReadThatCameLessOftenDependsOnTiming(t *testing.T) {
	h := relay("").events
	for point, want := range map[string]bool{
		`"select outbox" #2`: true, `"select outbox" #1`: false, `"select orders" #1`: false, `"update outbox" #2`: false,
	} {
		f, err := faults.ParseFault("cut at relay.0/postgres " + point + " unanswered")
		if other, got := LastReadInstead(h, f); got != want || err != nil {
			t.Errorf("%s: %v (%v), want %v", point, got, err, want)
		} else if got && other.At.N != 1 {
			t.Errorf("%s: the fault has moved to %v", point, other.At)
		}
	}
}
