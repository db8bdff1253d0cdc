package trial

import (
	"maps"
	"testing"

	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func TestWhichParkedTopicsAreRead(t *testing.T) {
	var p parking
	see := func(role, label string, e frame.Event) {
		o := wire.Observation{Label: label, Event: e}
		o.Link.Role = role
		p.observe(o)
	}
	for topic, role := range map[string]string{"orders": "relay", "again": "consumer", "later": "consumer", "dead": "consumer"} {
		see(role, "publish", frame.Event{Message: &frame.Message{Subject: topic}})
	}
	see("consumer", "pull", frame.Event{Missed: []string{"later", "dead"}, Fetch: &frame.Fetch{From: []frame.Place{{Topic: "orders"}, {Topic: "again"}}}})
	see("consumer", "pull", frame.Event{Missed: []string{"later"}})
	if got := p.topics(); !maps.Equal(got, map[string]bool{"again": true, "later": true, "dead": false}) {
		t.Errorf("got %v", got)
	}
}
