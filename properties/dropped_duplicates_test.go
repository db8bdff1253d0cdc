package properties

import (
	"fmt"
	"strings"
	"testing"
)

// expectLost checks the verdict of no-lost-event, and that the judgement says something.
func expectLost(t *testing.T, b *builder, want Verdict, says string) {
	t.Helper()
	j := Judge(b.drain(BasisPendingZero).end())
	for _, r := range j.Results {
		if r.Property == NoLostEvent && (r.Verdict != want || !strings.Contains(fmt.Sprint(j), says)) {
			t.Errorf("%s, want %s and %q: %+v", r.Verdict, want, says, j)
		}
	}
}

func sending(order, id string) Wire { return Wire{What: WireRequest, Order: order, EventID: id} }

func storedAs(name string) Wire { return Wire{What: WireReply, Stored: name} }

// The log holds o1 as t-0@0, and not o2, which the broker acknowledged.
func TestAcknowledgedAsAnotherMessage(t *testing.T) {
	for name, c := range map[string]struct {
		before []Wire
		stored string
		crash  bool
		want   Verdict
		says   string
	}{
		"as an event whose answer was lost": {before: []Wire{sending("o1", "e-o1")}, stored: "t-0@0", want: Fail, says: "as t-0@0, which is an event of o1"},
		"as a message that is no event":     {before: []Wire{request, storedAs("t-0@1")}, stored: "t-0@1", want: Fail, says: "which is the message of"},
		"as a new one":                      {before: []Wire{request, storedAs("t-0@1")}, stored: "t-1@1", want: UnknownResult, says: "the broker lost"},
		"as itself, sent before":            {before: []Wire{sending("o2", "e-o2"), storedAs("t-0@1")}, stored: "t-0@1", want: UnknownResult, says: "the broker lost"},
		"by a broker that crashed":          {before: []Wire{sending("o1", "e-o1")}, stored: "t-0@0", crash: true, want: UnknownResult, says: "the broker lost"},
	} {
		t.Run(name, func(t *testing.T) {
			b := begin("o1", "o2").place("o1", "o2").relay("o1").apply("o1")
			b.log[0].Stored = "t-0@0"
			b.next(broker, "publish", c.before...).next(broker, "publish", sending("o2", "e-o2"), storedAs(c.stored))
			if c.crash {
				b.trial.Faults = []string{"crash broker at clock 1ms"}
				b.fault("fired", "crash", "broker").fault("healed", "crash", "broker")
			}
			expectLost(t, b, c.want, c.says)
		})
	}
}

func TestTwoPublishesOfABatchAreStoredAsOne(t *testing.T) {
	for second, want := range map[string]Verdict{"e-o1": Pass, "another": Fail} {
		b := begin("o1").place("o1").message("o1").sql(relay, "select outbox")
		b.next(broker, "publish", sending("o1", "e-o1")).next(broker, "publish", sending("o1", second))
		for n := 1; n <= 2; n++ {
			b.wire(broker, Wire{What: WireReply, Exchange: uint64(n), Label: "publish", N: n, Stored: "m1"})
		}
		expectLost(t, b.apply("o1"), want, "")
	}
}
