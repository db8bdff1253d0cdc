package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A relay whose mark is refused for ever never comes to rest, with a pending query or without. One whose
// mark is refused ten times does.
func TestAnOutboxComesToRest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, marks string
		pending     bool
		want        []string
	}{
		{"never marked", "false", true, []string{properties.ComesToRest}},
		{"never marked, without pending", "false", false, []string{properties.ComesToRest}},
		{"marked late", "nextval('marks') > 10", true, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := reference(t)
			schema(`CREATE SEQUENCE marks; ALTER TABLE outbox ADD CONSTRAINT unmarkable CHECK (published_at IS NULL OR ` + c.marks + `)`)(&target)
			target.Drain.Seconds = 1
			if !c.pending {
				target.Pending = ""
			}
			r := prepared(t, borrow(t), target)
			try := r.try
			if c.want != nil {
				try = r.tryAgain
			}
			v, err := try(t.Context(), 0, parse(t, oneOrder))
			wantViolated(t, v, err, c.want...)
			if c.want != nil && !strings.Contains(toldOf(v), "unmarkable") {
				t.Errorf("the evidence lacks the server's error:\n%s", toldOf(v))
			}
		})
	}
}

// testKeptMessage has a consumer neither acknowledge a message nor give it back. JetStream brings it again,
// and RabbitMQ never does while the connection lives.
func testKeptMessage(t *testing.T, s *Session, want ...string) {
	r := prepared(t, s, variation(t, "consumer-keeps-what-failed"))
	v, err := r.tryAgain(t.Context(), 0, parse(t, faulted("workload: [{place: {order: o1}}, {place: {order: o2}}]\n", at(`consumer.0/postgres "insert deduplication, insert effects" #3 before`, "cut"))))
	wantViolated(t, v, err, want...)
	if want != nil && !strings.Contains(toldOf(v), "the last delivery to consumer.0 was the event of o2") {
		t.Errorf("the evidence does not say what is stuck:\n%s", toldOf(v))
	}
}
