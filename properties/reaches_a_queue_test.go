package properties

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestAnEventThatOnlyTheHarnessReceivedIsAWarning(t *testing.T) {
	mandatory := sending("o1", "e-o1")
	mandatory.Answers = brokers.IfUnroutable
	for name, c := range map[string]struct {
		change func(*builder)
		want   Verdict
		warns  bool
	}{
		"no other queue":      {func(*builder) {}, Pass, true},
		"claimed":             {func(b *builder) { b.trial.Claims = []string{ReachesAQueue} }, Fail, false},
		"another queue":       {func(b *builder) { b.log[0].UnqueuedAt = "" }, Pass, false},
		"a copy that arrives": {func(b *builder) { b.publish(broker, "o1") }, Pass, false},
		"mandatory":           {func(b *builder) { b.next(broker, "publish", mandatory, Wire{What: WireReply}) }, Pass, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := begin("o1").place("o1").relay("o1").apply("o1")
			b.log[0].UnqueuedAt = "shop"
			c.change(b)
			j := Judge(b.drain(BasisComplete).end())
			warns := slices.ContainsFunc(j.Results, func(r Result) bool { return r.Property == ReachesAQueue && r.Warning })
			if j.Verdict != c.want || warns != c.warns {
				t.Errorf("want %s and the warning %t: %+v", c.want, c.warns, j)
			}
		})
	}
}
