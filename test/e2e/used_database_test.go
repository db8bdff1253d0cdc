package e2e

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// oldOrders returns SQL for orders with their events and effects. The first few events are not sent yet.
func oldOrders(count, unsentCount int) string {
	return fmt.Sprintf(`INSERT INTO orders (ref, customer) SELECT 'old' || n, 'ann' FROM generate_series(1, %d) n;
		INSERT INTO outbox (event_id, payload, published_at) SELECT 'e' || id, json_build_object('order', ref), CASE WHEN id > %d THEN now() END FROM orders;
		INSERT INTO effects (event_id, consumer, order_ref) SELECT event_id, 'kitchen', payload->>'order' FROM outbox WHERE published_at IS NOT NULL;`, count, unsentCount)
}

func TestOldRowsAreNotJudgedAndHideNoLoss(t *testing.T) {
	s := borrowSession(t)
	correct := incidentCase{schema: oldOrders(5, 2)}.targetWithSchema(t)
	wantPass(t, s, correct, killBeforeFirstPublish())

	// The trial's order gives the same row as an old one.
	const namesake = "ALTER TABLE orders DROP CONSTRAINT orders_ref_key; INSERT INTO orders (ref, customer) VALUES ('o1', 'ann')"
	mutant := incidentCase{target: "mark-before-publish", schema: oldOrders(5, 2) + namesake}.targetWithSchema(t)
	mutant.Committed = "SELECT ref FROM orders"
	v, err := prepareRun(t, s, mutant).recheck(t.Context(), 0, parseScenario(t, killBeforeFirstPublish()))
	wantViolated(t, v, err, properties.NoLostEvent)
}
