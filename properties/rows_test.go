package properties

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// endWithReading ends the history with a reading of the commits.
func (b *builder) endWithReading(commits Ledger) []Event {
	b.end()
	b.h, commits.Name, commits.Final = b.h[:len(b.h)-1], LedgerCommits, true
	return b.reading(commits).add(Event{Kind: KindEnd}).h
}

func (b *builder) readRows(instance string) *builder {
	return b.next(instance+"/postgres", "select outbox", request, Wire{What: WireReply, Rows: 1})
}

func (b *builder) wait(d time.Duration) *builder { b.at += d; return b }

// contest is a fault-free trial in which the relays do something with the event of o1.
func contest(play func(*builder), claims ...string) func() []Event {
	return func() []Event {
		b := begin("o1").process("relay.1", "started").place("o1")
		b.trial.Contest, b.trial.Claims, b.trial.Promise.Time = true, claims, time.Second
		play(b)
		return b.apply("o1").drain(BasisComplete).end()
	}
}

func bothPublish(b *builder) {
	b.readRows("relay.0").readRows("relay.1").wait(time.Second).publish(broker, "o1").publish("relay.1/broker", "o1")
}

func compared(reading Ledger, claims ...string) func() []Event {
	return func() []Event {
		b := complete("o1")
		b.trial.Claims = claims
		return b.endWithReading(reading)
	}
}

var roundedInvoice = Ledger{Compared: 1, Mismatches: []Mismatch{
	{Order: "o1", EventID: "e-o1", Table: "outbox", Key: "invoice", InRow: "9007199254740993", InEvent: "9007199254740992", How: history.AlterationRounded},
}}

// rowCases are the cases of one-owner and event-matches-row.
func rowCases() []judgedCase {
	return []judgedCase{
		{name: "two relays publish one row", history: contest(bothPublish, OneOwner), verdict: Fail, summary: "two relays published the event of o1"},
		{name: "two relays publish one row, not claimed", history: contest(bothPublish), verdict: Pass, summary: "two relays published the event of o1"},
		{name: "a relay retries its own publish", verdict: Pass, history: contest(func(b *builder) { b.readRows("relay.0").publish(broker, "o1", "o1") }, OneOwner)},
		{name: "a relay takes a row over from one that has published", verdict: Pass, history: contest(func(b *builder) {
			b.readRows("relay.0").publish(broker, "o1").wait(300*time.Millisecond).readRows("relay.1").publish("relay.1/broker", "o1")
		}, OneOwner)},
		{name: "a relay takes a row over from one that publishes later", verdict: Pass, history: contest(func(b *builder) {
			b.readRows("relay.0").wait(3*time.Second).readRows("relay.1").publish("relay.1/broker", "o1").publish(broker, "o1")
		}, OneOwner)},
		{name: "a relay gives a refused row back", verdict: Pass, history: contest(func(b *builder) {
			b.readRows("relay.0").refuse("o1").readRows("relay.1").publish("relay.1/broker", "o1")
		}, OneOwner)},
		{name: "two relays publish to two topics", verdict: Pass, history: contest(func(b *builder) {
			bothPublish(b)
			b.h[len(b.h)-2].Wire.Route = "other"
		}, OneOwner)},
		{name: "two relays publish one row in another trial", verdict: Pass, history: contest(func(b *builder) { bothPublish(b); b.trial.Contest = false }, OneOwner)},

		{name: "an event with a rounded number", history: compared(roundedInvoice, EventMatchesRow), verdict: Fail, summary: "the event of o1 has another value for invoice"},
		{name: "an event with a rounded number, not claimed", history: compared(roundedInvoice), verdict: Pass, summary: "the event of o1 has another value for invoice"},
		{name: "an event like its row", history: compared(Ledger{Compared: 1}, EventMatchesRow), verdict: Pass},
		{name: "an event that cannot be compared", history: compared(Ledger{}, EventMatchesRow), verdict: UnknownResult, why: "nothing was compared"},
		{name: "an event that cannot be compared, not claimed", history: compared(Ledger{}), verdict: Pass},
	}
}

func TestAWarningOfTheFaultFreeRunIsNotRepeatedByEachCell(t *testing.T) {
	h := compared(roundedInvoice)()
	isWarning := func(r Result) bool { return r.Property == EventMatchesRow && r.Warning }
	if !slices.ContainsFunc(Judge(h).Results, isWarning) {
		t.Fatal("the fault-free run has no warning")
	}
	if h[0].Trial.Baseline = BaselineOf(h); slices.ContainsFunc(Judge(h).Results, isWarning) {
		t.Error("a trial with that baseline has the warning")
	}
}

func (b *builder) refuse(order string) *builder {
	return b.next(broker, "publish", Wire{What: WireRequest, Order: order, EventID: "e-" + order}, Wire{What: WireReply, Error: "too large"})
}

// poisoned delivers o1, and then places the poison order p1. All orders have one customer.
func poisoned(more ...string) *builder {
	b := begin(append([]string{"o1", "p1"}, more...)...).place("o1").relay("o1").apply("o1").place("p1")
	b.trial.Poison, b.trial.Promise.Time, b.pending = []string{"p1"}, time.Second, 1
	return b
}

func poisonCases() []judgedCase {
	behindPoison := func(customer string) func() []Event {
		return func() []Event {
			b := poisoned("o2").refuse("p1").place("o2")
			b.trial.Promise.Time = 20 * time.Millisecond
			history.NewView(b.h).Call("o2").Call.Customer = customer
			return b.drain(BasisPromise).end()
		}
	}
	return []judgedCase{
		{name: "poison is not due", verdict: Pass, history: func() []Event { return poisoned().refuse("p1").drain(BasisComplete).end() }},
		{name: "held back behind poison of the same customer", verdict: Pass, history: behindPoison("c1")},
		{name: "stuck behind poison of another customer", verdict: Fail, lost: Fail, summary: "o2 was committed and its event never", history: behindPoison("c2")},
		{name: "lost before poison of the same customer", verdict: Fail, lost: Fail, summary: "o1 was committed and its event never", history: func() []Event {
			b := begin("o1", "p1").place("o1", "p1").refuse("p1")
			b.trial.Poison = []string{"p1"}
			return b.drain(BasisPromise).end()
		}},
		{name: "poison in a batch that succeeds", verdict: Pass, history: func() []Event {
			return poisoned().next(broker, "publish", Wire{What: WireRequest, Order: "p1", EventID: "e-p1"}, reply).drain(BasisComplete).end()
		}},
		{name: "poison that is never tried", verdict: UnknownResult, why: "the broker refused none", history: func() []Event { return poisoned().drain(BasisComplete).end() }},
		{name: "poison that the broker stores", verdict: UnknownResult, why: "its log holds that event", history: func() []Event {
			return poisoned().relay("p1").apply("p1").drain(BasisComplete).end()
		}},
	}
}

func TestANoteSaysWhatBecameOfPoison(t *testing.T) {
	for _, c := range []struct {
		want     history.Fate
		attempts int
		pending  int64
		row      RowEnd
	}{
		{history.FateRetried, 3, 1, RowEnd{Marks: []string{"tries"}}},
		{history.FateNotRetried, 1, 1, RowEnd{Marks: []string{"tries", "status=failed"}}},
		{history.FateSetAside, 3, 0, RowEnd{Marks: []string{"tries", "status=failed"}}},
		{history.FateMarkedSent, 3, 0, RowEnd{Marks: []string{"tries", "status=sent"}}},
		{history.FateDeleted, 3, 0, RowEnd{Deleted: true}},
		{history.FateNeverTried, 0, 1, RowEnd{}},
	} {
		b := poisoned()
		for range c.attempts {
			b.refuse("p1")
		}
		b.pending, c.row.Order = c.pending, "p1"
		j := Judge(b.drain(BasisComplete).endWithReading(Ledger{RowEnds: []RowEnd{{Order: "o1", Marks: []string{"status=sent"}}, c.row}}))
		if len(j.Notes) != 1 || !strings.Contains(j.Notes[0].Text, "was "+string(c.want)) {
			t.Errorf("the notes are %v, want %q", j.Notes, c.want)
		}
	}
	got := history.DescribeFates([]history.PoisonFate{{Fate: history.FateNeverTried}, {Fate: history.FateRetried}, {Fate: history.FateRetried}}, "")
	if want := "Of the 3 poison events, 2 were still retried and 1 was never tried."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
