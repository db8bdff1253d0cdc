package properties

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

func TestAnOrderThatFailsForItsIDOrItsPoolIsNoPass(t *testing.T) {
	const runOut, noStatement, other = "2200H: nextval: reached maximum value", "26000: prepared statement does not exist", "23514: check violated"
	for _, c := range []struct {
		sequences int64
		pooled    faults.Role
		failure   string
		want      Verdict // empty if the rule is not reported
	}{
		{sequences: 1<<31 - 1, failure: runOut, want: Fail},
		{sequences: 1<<31 - 1, failure: other, want: UnknownResult},
		{failure: runOut},
		{pooled: faults.App, failure: noStatement, want: Fail},
		{pooled: faults.App, failure: other, want: Pass},
		{pooled: faults.Relay, failure: noStatement},
	} {
		b := begin("o1", "o2").place("o1").relay("o1").apply("o1").call("o2").sql(app, "begin")
		b.trial.Sequences, b.trial.Pooled = c.sequences, []faults.Role{c.pooled}
		j := Judge(b.next(app, work, request, Wire{What: WireReply, Error: c.failure}).sql(app, "rollback").answer("o2", Failed).drain(BasisComplete).end())
		var got Verdict
		if i := slices.IndexFunc(j.Results, func(r Result) bool { return r.Property == TakesOrders }); i >= 0 {
			got = j.Results[i].Verdict
		}
		if got != c.want || j.Verdict != Pass.Worse(c.want) {
			t.Errorf("%+v: the rule says %q, and the trial is %s: %v", c, got, j.Verdict, j.Why)
		}
	}
}
