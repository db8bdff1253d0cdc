package rabbitbroker

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// The default exchange discards a message while its queue is missing, and only then.
func testMissingQueue(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{})
	ch := client(t, s)
	var log broker.Log
	for _, step := range []struct {
		data                   string
		isDeleted, isOvertaken bool
	}{{data: "early"}, {data: "overtaken", isOvertaken: true}, {data: "queued"}, {data: "late", isDeleted: true}} {
		if step.isDeleted {
			if _, err := ch.QueueDelete("q", false, false, false); err != nil {
				t.Fatal(err)
			}
		}
		s.ObservePublish(broker.Message{Topic: "q", Data: []byte(step.data)}, false)(true)
		if step.isOvertaken {
			if _, err := ch.QueueDeclare("q", true, false, false, false, nil); err != nil {
				t.Fatal(err)
			}
		}
		publish(t, ch, "", "q", step.data)
		log = logOf(t, s, 0)
	}
	wantLog(t, s, false, "overtaken", "queued")
	if got := dataOf(log.Unroutable); !slices.Equal(got, []string{"early", "late"}) {
		t.Errorf("unroutable are %q", got)
	}
}
