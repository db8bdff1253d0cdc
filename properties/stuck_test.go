package properties

import (
	"testing"
	"time"
)

// A backlog excuses a missing effect only while a redelivery may still come.
func TestAStuckConsumer(t *testing.T) {
	for _, c := range []struct {
		name      string
		givenBack int
		stuck     time.Duration
		want      Verdict
	}{
		{"nothing is due", 0, time.Minute, Fail},
		{"the wait did not outlast the timers", 0, 0, UnknownResult},
		{"an earlier message was put off for a time that nobody tells", 1, time.Minute, UnknownResult},
		{"an earlier message goes round", 5, time.Minute, Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := begin("o1", "o2").place("o1", "o2").relay("o1").apply("o1").relay("o2")
			for range c.givenBack {
				b.next("consumer.0/broker", "deliver", Wire{What: WirePush, Order: "o1", EventID: "e-o1", Position: 1, Consumer: "kitchen"})
				b.next("consumer.0/broker", "nak", Wire{What: WireOneWay, Position: 1, Consumer: "kitchen"})
			}
			b.backlog = []Backlog{{Consumer: "kitchen", Pending: 1}}
			h := b.drain(BasisComplete, func(d *Drain) { d.Consumers, d.Stuck = false, c.stuck }).end()
			if r := resultOf(t, h, AppliedOnce); r.Verdict != c.want {
				t.Errorf("%s, want %s: %q", r.Verdict, c.want, r.Why)
			}
		})
	}
}
