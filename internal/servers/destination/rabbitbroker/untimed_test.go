package rabbitbroker

import (
	"testing"
	"time"
)

func TestAQueueIsUntimedOnlyWithoutAnyTimerOfTheBroker(t *testing.T) {
	r := deadLetterGraph{policyByName: map[string]map[string]any{"short": {"expires": 1000.0}}}
	r.maxExpirationByQueue = map[string]time.Duration{"expiring messages": time.Second}
	for _, q := range []queue{
		{Name: "plain", Type: queueTypeClassic},
		{Name: "quorum", Type: "quorum"},
		{Name: "ttl", Type: queueTypeClassic, Arguments: map[string]any{"x-message-ttl": 1000.0}},
		{Name: "policy", Type: queueTypeClassic, Policy: "short"},
		{Name: "expiring messages", Type: queueTypeClassic},
	} {
		if got := r.isUntimed(q); got != (q.Name == "plain") {
			t.Errorf("the queue %q is untimed: %t", q.Name, got)
		}
	}
}
