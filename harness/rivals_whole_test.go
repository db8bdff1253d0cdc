//go:build whole

package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// An app that numbers a customer's events by those that it sees gives two orders that
// overlap one number, and who knows a repeat by it drops an event. Nothing dies for it. With
// a constraint the database refuses one of the orders, which is no mistake.
func TestOrdersOfOneCustomerThatOverlap(t *testing.T) {
	t.Parallel()
	numbered := func(t *targets.Target) {
		bySQL(t, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
			`INSERT INTO outbox (event_id, payload) SELECT '{{.Customer}}-' || count(*), json_build_object('order', '{{.Order}}', 'customer', '{{.Customer}}')
				FROM outbox WHERE payload->>'customer' = '{{.Customer}}'`)
	}
	for _, c := range []struct {
		name string
		vary func(*targets.Target)
		want properties.Verdict
	}{
		{"the database refuses one", func(*targets.Target) {}, properties.Pass},
		{"nothing minds", schema(`ALTER TABLE outbox DROP CONSTRAINT outbox_event_id_key`), properties.Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrow(t)
			target := reference(t)
			numbered(&target)
			c.vary(&target)
			result, err := s.Run(t.Context(), target, Options{Out: t.TempDir(), Orders: 2, SkipSweep: true})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != c.want {
				t.Errorf("%s, want %s: %v, %+v", result.Verdict, c.want, result.Why, result.Properties)
			}
		})
	}
}

// An order that waits for another one of its customer is left waiting for as long as a
// transaction may be given for it.
func TestAnOrderThatGivesUpOnItsEvent(t *testing.T) {
	s := borrow(t)
	for blocked, want := range map[string]properties.Verdict{"0s": properties.Pass, "1s": properties.Fail} {
		sc := parse(t, "workload: [{overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}], blocked: "+blocked+"}]\n")
		v := attempt(t, s, variation(t, "app-gives-up-on-its-event"), sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("blocked for %s: %s, want %s\n%s", blocked, v.Judgement.Verdict, want, toldOf(v))
		}
	}
}

// A transaction that takes longer than a relay looks back commits an order that is never seen.
func TestATransactionThatTakesLong(t *testing.T) {
	s := borrow(t)
	target := variation(t, "relay-looks-back")
	schema(lookBackSchema)(&target)
	for open, want := range map[string]properties.Verdict{"0s": properties.Pass, "3s": properties.Fail} {
		sc := parse(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}], open: "+open+"}]\n")
		v := attempt(t, s, target, sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("open for %s: %s, want %s\n%s", open, v.Judgement.Verdict, want, toldOf(v))
		}
	}
}
