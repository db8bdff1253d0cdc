//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// An app that numbers events by counting the customer's visible rows gives two overlapping orders the same event
// id. Deduplication then drops one event, without any crash. With a unique constraint, the database refuses one
// order, which is correct.
func TestOrdersOfOneCustomerThatOverlap(t *testing.T) {
	t.Parallel()
	numbered := func(t *targets.Target) {
		useSQLApp(t, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
			`INSERT INTO outbox (event_id, payload) SELECT '{{.Customer}}-' || count(*), json_build_object('order', '{{.Order}}', 'customer', '{{.Customer}}')
				FROM outbox WHERE payload->>'customer' = '{{.Customer}}'`)
	}
	for _, c := range []struct {
		name string
		vary func(*targets.Target)
		want properties.Verdict
	}{
		{"the database refuses one", func(*targets.Target) {}, properties.Pass},
		{"nothing minds", addSchema(`ALTER TABLE outbox DROP CONSTRAINT outbox_event_id_key`), properties.Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			target := reference(t)
			numbered(&target)
			c.vary(&target)
			result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 2, SkipSweep: true})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != c.want {
				t.Errorf("%s, want %s: %v, %+v", result.Verdict, c.want, result.Why, result.Properties)
			}
		})
	}
}

// An overlap can keep an order blocked by another order of the same customer for a given time. That exposes the
// app's lock timeout.
func TestAnOrderThatGivesUpOnItsEvent(t *testing.T) {
	s := borrowSession(t)
	for blocked, want := range map[string]properties.Verdict{"0s": properties.Pass, "1s": properties.Fail} {
		sc := parseScenario(t, "workload: [{overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}], blocked: "+blocked+"}]\n")
		v := runTrials(t, s, variation(t, "app-gives-up-on-its-event"), sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("blocked for %s: %s, want %s\n%s", blocked, v.Judgement.Verdict, want, judgementText(v))
		}
	}
}

// If a transaction takes longer than the relay's look-back window, the relay never sees its event.
func TestATransactionThatTakesLong(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-looks-back")
	addSchema(lookBackSchema)(&target)
	for open, want := range map[string]properties.Verdict{"0s": properties.Pass, "3s": properties.Fail} {
		sc := parseScenario(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}], open: "+open+"}]\n")
		v := runTrials(t, s, target, sc, 1)[0]
		if v.Judgement.Verdict != want {
			t.Errorf("open for %s: %s, want %s\n%s", open, v.Judgement.Verdict, want, judgementText(v))
		}
	}
}

// A loop in whichever instance comes first writes the outbox row, after the answer or by chance before it. Only the
// order's own commit can be held.
func TestOrdersOverlapAlthoughALoopWritesTheirEvents(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, "workload: [{place: {order: o1}}, {overlap: [{order: o2}, {order: o3}]}, {overlap: [{order: o4}, {order: o5}]}]\n")
	for _, name := range []string{"app-stages-its-events", "app-stages-its-events-and-answers-late"} {
		target := variation(t, name)
		addSchema(`ALTER TABLE orders ADD COLUMN is_staged boolean NOT NULL DEFAULT true`)(&target)
		for _, v := range runTrials(t, s, target, sc, 3) {
			if v.Judgement.Verdict != properties.Pass {
				t.Errorf("%s: %s", name, judgementText(v))
			}
		}
	}
}
