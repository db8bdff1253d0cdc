package ledger

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

func TestContent(t *testing.T) {
	const first = `{"id": "0b7b3f1e-0000-4000-8000-000000000001", "at": "2024-05-01T10:00:00.123Z", "sent": 1714557600123, "trace": "0af7651916cd43dd8448eb211c80319c", "state": "placed"}`
	const again = `{"id": "9c1d2a44-1111-4111-9111-000000000002", "at": "2024-05-01 10:00:07+00:00", "sent": 1714557607, "trace": "ffffffff16cd43dd8448eb211c80319d", "state": "placed"}`
	of := func(topic, text string) string { return contentHash(broker.Message{Topic: topic, Data: []byte(text)}) }
	if of("orders", first) != of("orders", again) {
		t.Error("the same event published again has another content")
	}
	for name, other := range map[string]string{
		"topic": of("invoices", first), "state": of("orders", `{"state": "priced"}`), "version": of("orders", `{"version": 2}`),
	} {
		if other == of("orders", first) || other == of("orders", `{"version": 1}`) {
			t.Errorf("another %s is the same content", name)
		}
	}
}
