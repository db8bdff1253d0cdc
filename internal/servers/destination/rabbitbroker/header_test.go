package rabbitbroker

import (
	"reflect"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

func TestHeaderOfDelivery(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.FixedZone("", 3600))
	for name, c := range map[string]struct {
		d    amqp.Delivery
		want map[string][]string
	}{
		"nothing": {amqp.Delivery{}, nil},
		"properties": {
			amqp.Delivery{MessageId: "m1", Type: "OrderPlaced", DeliveryMode: amqp.Persistent, Timestamp: at},
			map[string][]string{"message-id": {"m1"}, "type": {"OrderPlaced"}, "delivery-mode": {"2"}, "timestamp": {"2026-01-02T02:04:05Z"}},
		},
		"a header outranks a property": {
			amqp.Delivery{MessageId: "m1", Headers: amqp.Table{"message-id": "h1"}},
			map[string][]string{"message-id": {"h1"}},
		},
		"values": {
			amqp.Delivery{Headers: amqp.Table{
				"b": true, "n": int32(-7), "bytes": []byte("x"), "f": float32(0.5), "void": nil, "d": amqp.Decimal{Scale: 3, Value: -12},
				"death": []any{amqp.Table{"queue": "q1"}, amqp.Table{"queue": "q2"}},
			}},
			map[string][]string{"b": {"true"}, "n": {"-7"}, "bytes": {"x"}, "f": {"0.5"}, "void": {""}, "d": {"-0.012"}, "death.queue": {"q1", "q2"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := headerOfDelivery(c.d); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// The broker's own trace of a message names its properties with underscores.
func TestOfTrace(t *testing.T) {
	got := mergeIntoHeader(map[string]any{"message_id": "m1", "priority": uint8(0)}, amqp.Table{"try": int64(2)})
	if want := map[string][]string{"message-id": {"m1"}, "priority": {"0"}, "try": {"2"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
