package plan

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// An event that two instances of a consumer have at hand at once is applied twice by a consumer that checks
// first and writes afterwards.
func TestAnEventIsAtHandTwiceAtOnce(t *testing.T) {
	deliver := func(instance string, n int) func(*tape) {
		return func(h *tape) {
			h.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{
				Link: instance + "/broker", What: properties.WirePush, Label: "deliver", N: 1, Exchange: uint64(n), EventID: "e1", Consumer: "kitchen"}})
		}
	}
	asks := func(instance string, conn int, labels ...string) func(*tape) {
		return func(h *tape) {
			for i, label := range labels {
				ended := ""
				if label == "commit" {
					ended = label
				}
				h.exchange(instance+"/postgres", conn, i+1, label, 1, ended, label[:6] == "insert" && label[len(label)-4:] != "idle")
			}
		}
	}
	both := func(other string, first, again []string) []func(*tape) {
		return []func(*tape){deliver("consumer.0", 1), asks("consumer.0", 1, first...), deliver(other, 2), asks(other, 2, again...)}
	}
	looks := both("consumer.1", []string{"select seen idle", "insert effects", "insert seen"}, []string{"select seen"})
	alone := both("consumer.0", []string{"select seen idle", "insert effects", "insert seen"}, []string{"select seen"})
	for _, c := range []struct {
		name     string
		do       faults.Kind
		parallel bool
		then     []func(*tape)
		want     bool
	}{
		{"it looks first", faults.Kill, false, looks, true},
		{"one instance that is parallel", faults.Kill, true, alone, true},
		{"one instance", faults.Kill, false, alone, false},
		{"it writes first", faults.Kill, false, both("consumer.1", []string{"insert seen", "insert effects"}, []string{"insert seen idle"}), false},
		{"it is delivered once", faults.Kill, false, looks[:2], false},
		{"nobody is killed", faults.Cut, false, looks, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newTape("relay", "consumer")
			f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 unanswered`), Do: c.do}
			h.fired(f, "relay.0")
			for _, next := range c.then {
				next(h)
			}
			cells := DuplicateRaceCells(after(h, f), c.parallel)
			if !c.want {
				if len(cells) > 0 {
					t.Errorf("got %s", cells[0])
				}
				return
			}
			const want = `kill at relay.0/broker "publish" #1 unanswered; then ` +
				`hold at consumer.*/postgres "insert effects" #1 before until consumer.*/postgres "select seen idle" #2 after`
			if len(cells) != 1 || faults.FormatFaults(cells[0].Scenario.Faults) != want {
				t.Fatalf("got %v", cells)
			}
			if err := cells[0].Scenario.Validate(); err != nil {
				t.Error(err)
			}
		})
	}
}
