package properties

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const failoverAtRest = "failover postgres at clock 0s"

func (b *builder) failOver() *builder {
	return b.fault("fired", "failover", "postgres").fault("healed", "failover", "postgres")
}

// undo takes the last committed order away, with all effects.
func (b *builder) undo() *builder {
	last := len(b.committed) - 1
	b.add(Event{Kind: KindLedger, Ledger: &Ledger{Name: LedgerCommitted, Committed: b.committed}})
	b.add(Event{Kind: KindLedger, Ledger: &Ledger{Name: LedgerUndone, Committed: b.committed[last:]}})
	b.committed, b.applied, b.pending = slices.Clone(b.committed[:last]), nil, 0
	return b
}

func wantJudgement(t *testing.T, name string, b *builder, violated, blame string) {
	t.Helper()
	j, got := Judge(b.drain(BasisComplete).end()), ""
	for _, r := range j.Results {
		if r.Verdict != Pass && r.Claimed {
			got += r.Property + " " + string(r.Verdict)
		}
	}
	if violated != "" {
		violated += " fail"
	}
	if got != violated || len(j.Why) > 0 || !strings.Contains(j.Blame, blame) || blame == "" && j.Blame != "" {
		t.Errorf("%s: got %q with the blame %q, want %q with %q: %+v", name, got, j.Blame, violated, blame, j)
	}
}

func TestALaggingStandbyIsBlamedForWhatItLacks(t *testing.T) {
	placed := func() *builder { return beginWithFault(failoverAtRest+", lagging", "o1").place("o1") }
	wantJudgement(t, "not published", placed().failOver().undo(), "", "lacked o1, which the old primary had committed; none of their events went out")
	wantJudgement(t, "published", placed().relay("o1").apply("o1").failOver().undo(), NoGhostEvent, "the broker holds the event of o1")
	wantJudgement(t, "committed again", placed().failOver().undo().row("o1").relay("o1").apply("o1"), "", "")
}

func TestAnAppMustDropItsReadOnlyConnection(t *testing.T) {
	refuse := func(b *builder, order string) *builder {
		return b.call(order).next(app, work, request, Wire{What: WireReply, Error: "25006: read-only"}).answer(order, Failed)
	}
	refusedOnce := func(wait time.Duration) *builder {
		b := refuse(beginWithFault(failoverAtRest, "o1", "o2").failOver(), "o1")
		b.at += wait
		return b
	}
	wantJudgement(t, "kept", refuse(refusedOnce(time.Second), "o2"), TakesOrders, "")
	wantJudgement(t, "another connection of the pool", refuse(refusedOnce(time.Second).closed(app), "o2"), "", "")
	wantJudgement(t, "too soon to tell", refuse(refusedOnce(0), "o2"), "", "")
}
