package properties

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// moveTime reads the ledgers, and then has a probe move the relay's time.
func (b *builder) moveTime(columns ...string) *builder {
	b.reading(Ledger{Name: LedgerCommitted, Committed: slices.Clone(b.committed)}).reading(Ledger{Name: LedgerLog, Log: slices.Clone(b.log)})
	b.reading(Ledger{Name: LedgerApplied, Applied: slices.Clone(b.applied)})
	return b.add(Event{Kind: KindProbe, Probe: &Probe{Kind: ProbeTime, Role: "relay", Columns: columns, Decided: Decision{Seq: len(b.h), At: b.at}}})
}

func TestAViolationAfterAMoveNeedsConfirmation(t *testing.T) {
	const column = "outbox.created_at"
	deliver := func(b *builder, order string) *builder { return b.place(order).relay(order).apply(order) }
	placeBoth := func(b *builder) *builder { // the reading shows that o1 has committed first
		return b.place("o1").reading(Ledger{Name: LedgerCommitted, Committed: slices.Clone(b.committed)}).place("o2")
	}
	again := func(b *builder, order string) *builder {
		b.applied = slices.Clone(b.applied)
		b.applied[slices.IndexFunc(b.applied, func(e Effect) bool { return e.EventID == "e-"+order })].Count++
		return b
	}
	for name, c := range map[string]struct {
		play func(*builder)
		want Verdict
	}{
		"a duplicate after the move":        {func(b *builder) { again(deliver(deliver(b, "o1"), "o2").moveTime(column), "o1") }, UnknownResult},
		"a duplicate before the move":       {func(b *builder) { again(deliver(deliver(b, "o1"), "o2"), "o1").moveTime(column) }, Fail},
		"a duplicate after an empty probe":  {func(b *builder) { again(deliver(deliver(b, "o1"), "o2").moveTime(), "o1") }, Fail},
		"a duplicate of a later order":      {func(b *builder) { again(deliver(deliver(b, "o1").moveTime(column), "o2"), "o2") }, Fail},
		"events swap after the move":        {func(b *builder) { placeBoth(b).moveTime(column).relay("o2", "o1").apply("o2", "o1") }, UnknownResult},
		"an event had overtaken the other":  {func(b *builder) { placeBoth(b).relay("o2").moveTime(column).relay("o1").apply("o2", "o1") }, Fail},
		"nothing goes wrong after the move": {func(b *builder) { placeBoth(b).moveTime(column).relay("o1", "o2").apply("o1", "o2") }, Pass},
	} {
		b := begin("o1", "o2")
		b.trial.Claims = []string{PerCustomerOrder}
		c.play(b)
		j := Judge(b.drain(BasisComplete).end())
		isUnconfirmed := j.RealTimeToConfirm.Role == "relay" && strings.Contains(render(j), "had moved the time in "+column)
		if j.Verdict != c.want || isUnconfirmed != (c.want == UnknownResult) {
			t.Errorf("%s: want %s, got the wait %+v and\n%s", name, c.want, j.RealTimeToConfirm, render(j))
		}
	}
}

// A move may take a row that is about to be due past a cursor or a cleanup.
func TestALossNeedsConfirmationOnlyIfItsRowWasAboutToBeDue(t *testing.T) {
	for name, c := range map[string]struct {
		due   time.Duration
		waits Waits
		want  bool
	}{
		"it was due in a minute":     {time.Minute, Waits{}, true},
		"it was due in an hour":      {time.Hour, Waits{}, false},
		"no time was in the future":  {0, Waits{}, false},
		"the trial has waited":       {time.Minute, Waits{RealTime: RealWait{Role: "relay", For: time.Nanosecond}}, false},
		"the manifest has a drain":   {time.Minute, Waits{Stated: true}, false},
		"the loss is already proven": {time.Minute, Waits{Recheck: true}, false},
	} {
		b := beginWithFault("kill relay", "o1")
		b.trial.Waits = &c.waits
		b.place("o1").killRelay().moveTime("outbox.due_at")
		b.h[len(b.h)-1].Probe.Due = c.due
		// The crash loop proves the loss without the later probes.
		b.step = time.Second
		for range 10 {
			b.process("relay.0", "exited").process("relay.0", "started")
		}
		j := Judge(b.drain(BasisNone, func(d *Drain) { d.Looping = "relay.0" }).end())
		if isUnconfirmed := j.RealTimeToConfirm.For > 0; isUnconfirmed != c.want || (j.Verdict == Fail) == c.want {
			t.Errorf("%s: got the wait %+v and\n%s", name, j.RealTimeToConfirm, render(j))
		}
	}
}

func TestAnElapseThatLeftATimeEarnsNoPass(t *testing.T) {
	for unmoved, want := range map[string]Verdict{"": Pass, "outbox.day": UnknownResult} {
		b := beginWithFault("elapse 1h", "o1").place("o1").fault("fired", "elapse", "postgres").fault("healed", "elapse", "postgres")
		b.h[len(b.h)-1].Fault.Unmoved = unmoved
		if j := Judge(b.relay("o1").apply("o1").drain(BasisComplete).end()); j.Verdict != want || !strings.Contains(render(j), unmoved) {
			t.Errorf("want %s, got\n%s", want, render(j))
		}
	}
}
