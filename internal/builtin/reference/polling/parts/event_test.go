package parts

import (
	"regexp"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestEvent(t *testing.T) {
	e := NewEvent("o1", `c"1`)
	if string(e.Payload) != `{"order":"o1","customer":"c\"1"}` {
		t.Errorf("the payload is %s", e.Payload)
	}
	if !regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`).MatchString(e.ID) {
		t.Errorf("the id %s is no version 4 UUID", e.ID)
	}
	if other := NewEvent("o1", "c1"); other.ID == e.ID {
		t.Errorf("two events have the id %s", e.ID)
	}
	order, err := OrderOf(e.Payload)
	if order != "o1" || err != nil {
		t.Errorf("the order is %q, %v", order, err)
	}
	for _, payload := range []string{"", "{}", `{"order":1}`, "null", "o1"} {
		if order, err := OrderOf([]byte(payload)); err == nil {
			t.Errorf("%q names the order %q", payload, order)
		}
	}
}

// The id is in a header of its own: with Nats-Msg-Id the broker would drop the
// repeats that consumers must be seen to take.
func TestNATSMessage(t *testing.T) {
	msg := natsMessage("t1.orders", "e1", []byte("{}"))
	if msg.Subject != "t1.orders" || msg.Header.Get("Event-Id") != "e1" || len(msg.Header) != 1 || string(msg.Data) != "{}" {
		t.Errorf("got %+v", msg)
	}
}

func TestBrokerOfNoKind(t *testing.T) {
	for _, c := range []struct{ url, topic, want string }{
		{"pigeon://127.0.0.1:1", "orders", "no client for a broker at pigeon://"},
		{"nats://h:4222", "", targets.EnvTopic + " is not set"},
		{"", "orders", targets.EnvBrokerURL + " is not set"},
	} {
		t.Setenv(targets.EnvBrokerURL, c.url)
		t.Setenv(targets.EnvTopic, c.topic)
		var b Broker
		i := Inbox{Name: "kitchen"}
		_, err := i.Next(t.Context())
		for _, err := range []error{b.Open(), b.Publish(t.Context(), "e1", nil), b.SendWithoutAck("e1", nil), err} {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("at %q, to %q: %v", c.url, c.topic, err)
			}
		}
	}
}
