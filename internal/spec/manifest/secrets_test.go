package manifest

import "testing"

func TestAPasswordThatIsAlsoANameIsNotMasked(t *testing.T) {
	target := Target{SchemaSQL: []string{"CREATE TABLE outbox_messages (key text); INSERT INTO outbox_messages VALUES ('correct_horse_battery')"}}
	target.Broker.Topics = []string{"shop-order-events"}
	for password, want := range map[string]string{"outbox_messages": "outbox_messages", "shop-order-events": "shop-order-events", "correct_horse_battery": "***"} {
		target.App.Env = map[string]string{"DB_PASSWORD": password}
		if got := SecretsOf(target).Mask(password); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
