package properties

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

// manyOrders places the orders one by one and reads the ledgers after each. The function handle does the work of the
// relay and the consumers for an order.
func manyOrders(n int, handle func(b *builder, order string)) *builder {
	orders := make([]string, n)
	for i := range orders {
		orders[i] = fmt.Sprint("o", i+1)
	}
	b := begin(orders...)
	b.trial.Claims = []string{PerCustomerOrder}
	for _, order := range orders {
		handle(b.place(order), order)
		b.reading(Ledger{Name: LedgerCommitted, Committed: slices.Clone(b.committed)})
		b.reading(Ledger{Name: LedgerLog, Log: slices.Clone(b.log)}).reading(Ledger{Name: LedgerApplied, Applied: slices.Clone(b.applied)})
	}
	return b
}

func compacted(h []Event) []Event {
	var compactor history.Compactor
	h = slices.Clone(h)
	for i, e := range h {
		if e.Ledger != nil {
			h[i].Ledger = new(compactor.Compact(*e.Ledger))
		}
	}
	return h
}

func TestPartialReadingsChangeNoJudgement(t *testing.T) {
	work := func(b *builder, order string) { b.relay(order).apply(order) }
	except := func(special string, handle func(*builder)) func(*builder, string) {
		return func(b *builder, order string) {
			if order == special {
				handle(b)
			} else {
				work(b, order)
			}
		}
	}
	for name, c := range map[string]struct {
		handle func(*builder, string)
		want   Verdict
	}{
		"nothing goes wrong":        {work, Pass},
		"an event is lost":          {except("o110", func(*builder) {}), Fail},
		"an event is applied twice": {except("o110", func(b *builder) { b.relay("o110").apply("o110", "o109") }), Fail},
		"a row is archived":         {except("o110", func(b *builder) { b.relay("o110").apply("o110").committed = slices.Delete(b.committed, 104, 105) }), Pass},
		"the broker loses an event": {except("o120", func(b *builder) { b.relay("o120").apply("o120").log = slices.Delete(slices.Clone(b.log), 104, 105) }), UnknownResult},
	} {
		whole := manyOrders(120, c.handle).drain(BasisPendingZero).end()
		partial := compacted(whole)
		if !slices.ContainsFunc(partial, func(e Event) bool { return e.Ledger != nil && e.Ledger.Partial }) {
			t.Fatalf("%s: no reading is partial", name)
		}
		if got, want := Judge(partial), Judge(whole); got.Verdict != c.want || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: want %s, and the same judgement as with whole readings:\n%s\n%s", name, c.want, render(got), render(want))
		}
	}
}

func TestAFinalOrFirstReadingMustBeWhole(t *testing.T) {
	final := complete("o1").reading(Ledger{Name: LedgerLog}).end()
	history.NewView(final).FinalReading(LedgerLog).Partial = true
	for name, h := range map[string][]Event{"final": final, "first": complete("o1").reading(Ledger{Name: LedgerLog, Partial: true}).end()} {
		if j := Judge(h); j.Verdict != UnknownResult || !has(j.Why, "the log ledger is partial") {
			t.Errorf("%s: %s, %q", name, j.Verdict, j.Why)
		}
	}
}

func TestEveryViolationIsListedAndTheFirstHaveEvidence(t *testing.T) {
	h := manyOrders(26, func(b *builder, order string) {
		if order == "o1" {
			b.relay(order).apply(order)
		}
	}).drain(BasisPendingZero).end()
	violations := Judge(h).Results[0].Violations
	if len(violations) != 25 {
		t.Fatalf("%d violations, want 25", len(violations))
	}
	for i, v := range violations {
		if hasEvidence := len(v.Evidence) > 0; hasEvidence != (i < 20) {
			t.Errorf("violation %d has %d lines of evidence", i+1, len(v.Evidence))
		}
	}
}
