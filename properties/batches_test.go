package properties

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties/internal/facts"
	"github.com/outboxtest/outboxtest/properties/internal/rules"
)

// The event of o2 is message 2 of a batch, and is not in the log. The broker's report on the batch decides who
// lost it.
func TestWhatABatchPromises(t *testing.T) {
	word := func(id string, first, last uint64, refusal string) Wire {
		return Wire{What: WirePush, Batch: &Batch{ID: id, First: first, Last: last}, Error: refusal}
	}
	for _, c := range []struct {
		name, key string
		words     []Wire
		want      Verdict
	}{
		{"nothing but an empty answer", "", nil, Fail},
		{"confirmed", "two", []Wire{word("b", 1, 2, "")}, UnknownResult},
		{"confirmed up to the message before", "", []Wire{word("b", 1, 1, "")}, Fail},
		{"another batch is confirmed", "", []Wire{word("c", 1, 2, "")}, Fail},
		{"refused, and the rest confirmed", "", []Wire{word("b", 2, 2, "7: no"), word("b", 1, 3, "")}, Fail},
		{"dropped as a repeat", "one", []Wire{word("b", 1, 2, "")}, Fail},
		{"the id is used again", "", []Wire{{What: WireOneWay, Batch: &Batch{ID: "b", First: 1, Last: 1}}, word("b", 1, 2, "")}, Fail},
	} {
		b := lostBefore()
		b.next(broker, "publish", Wire{What: WireOneWay, Order: "o1", EventID: "e-o1", Batch: &Batch{ID: "b", First: 1, Last: 1, Key: "one"}})
		b.next(broker, "publish", Wire{What: WireRequest, Order: "o2", EventID: "e-o2", Batch: &Batch{ID: "b", First: 2, Last: 2, Key: c.key}}, reply)
		for _, w := range c.words {
			b.next(broker, map[string]string{WirePush: "batch ack", WireOneWay: "publish"}[w.What], w)
		}
		h := b.drain(BasisPromise).end()
		why := strings.Join(rules.JudgeLostEvents(facts.New(h)).UnknownReasons, "; ")
		if got := Judge(h).Verdict; got != c.want || strings.Contains(why, "the broker lost") != (c.want == UnknownResult) {
			t.Errorf("%s: %s, want %s: %s", c.name, got, c.want, why)
		}
	}
}

// For the position of a slot, an event in a batch reaches the broker when the batch is confirmed.
func TestABatchIsDeliveredWhenItIsConfirmed(t *testing.T) {
	b, own := begin("o1").place("o1"), &Batch{ID: "b", First: 1, Last: 1}
	b.next(broker, "publish", Wire{What: WireRequest, Order: "o1", EventID: "e-o1", Batch: own}, reply)
	h := b.next(broker, "batch ack", Wire{What: WirePush, Batch: own}).message("o1").end()
	if e := h[facts.New(h).Publishes.StoredSeqByEvent()[Carried{Order: "o1", EventID: "e-o1"}]-1]; e.Wire == nil || e.Wire.Label != "batch ack" {
		t.Errorf("it is delivered with %+v", e)
	}
}

// An order's second event is lost if it has the key of the first. A duplicate of the first is no loss.
func TestABatchSwallowsAnEventWithAnothersKey(t *testing.T) {
	for second, want := range map[string]Verdict{"paid-o1": Fail, "e-o1": Pass} {
		b := begin("o1").place("o1").relay("o1").apply("o1")
		b.next(broker, "publish", Wire{What: WireOneWay, Order: "o1", EventID: "e-o1", Batch: &Batch{ID: "b", First: 1, Last: 1, Key: "o1"}})
		b.next(broker, "publish", Wire{What: WireOneWay, Order: "o1", EventID: second, Batch: &Batch{ID: "b", First: 2, Last: 2, Key: "o1"}})
		b.next(broker, "batch ack", Wire{What: WirePush, Batch: &Batch{ID: "b", First: 1, Last: 2}})
		if got := Judge(b.drain(BasisComplete).end()); got.Verdict != want {
			t.Errorf("with %s: %s, want %s: %v", second, got.Verdict, want, got.Why)
		}
	}
}
