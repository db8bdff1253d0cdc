//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The table takes an order only from a session that has the settings, so the twin's order fails.
func TestAnIsolatedLoginKeepsTheSettingsOfItsRole(t *testing.T) {
	const schema = `CREATE ROLE teller; CREATE SCHEMA teller; ALTER ROLE teller SET shop.till = 'left one'; ALTER ROLE teller SET shop.shift = 'early';
		ALTER ROLE teller IN DATABASE shop SET shop.floor = '2';
		ALTER TABLE orders ADD CHECK (concat_ws('/', current_setting('shop.till', true), current_setting('shop.shift', true),
			current_setting('shop.floor', true), current_schema) = 'left one/late/2/teller')`
	s := borrowSession(t)
	for user, hasSettings := range map[string]bool{"teller": true, "visitor": false} {
		target := isolated(reference(t), "postgres://"+user+"@db.test/shop?options=-c%20shop.shift%3Dlate", "nats://localhost:4222")
		addSchema(schema)(&target)
		v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, oneOrder))
		isPlaced := false
		for _, e := range v.History {
			isPlaced = isPlaced || e.Answer != nil && e.Answer.Outcome == properties.OK
		}
		if isPlaced != hasSettings || hasSettings && (err != nil || v.Judgement.Verdict != properties.Pass) {
			t.Errorf("as %s the order is placed: %v; %v\n%s", user, isPlaced, err, judgementText(v))
		}
	}
}
