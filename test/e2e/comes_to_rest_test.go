package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
)

// A relay whose mark always fails republishes for ever and violates comes-to-rest, with or without a pending
// query. A relay whose mark fails ten times only gets a warning for its copies.
func TestAnOutboxComesToRest(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, marks string
		pending     bool
		want        []string
	}{
		{"never marked", "false", true, []string{properties.ComesToRest}},
		{"never marked, without pending", "false", false, []string{properties.ComesToRest}},
		{"marked late", "nextval('marks') > 10", true, []string{properties.OneOwner}},
	} {
		t.Run(c.name, func(t *testing.T) {
			target := reference(t)
			addSchema(`CREATE SEQUENCE marks; ALTER TABLE outbox ADD CONSTRAINT unmarkable CHECK (published_at IS NULL OR ` + c.marks + `)`)(&target)
			target.Drain.Seconds = 1
			if !c.pending {
				target.Pending = ""
			}
			r := prepareRun(t, borrowSession(t), target)
			try := r.try
			isEndless := c.want[0] == properties.ComesToRest
			if isEndless {
				try = r.recheck
			}
			v, err := try(t.Context(), 0, parseScenario(t, oneOrder))
			wantViolated(t, v, err, c.want...)
			if isEndless && !strings.Contains(judgementText(v), "unmarkable") {
				t.Errorf("the evidence lacks the server's error:\n%s", judgementText(v))
			}
		})
	}
}

// testUnacknowledgedMessage runs a consumer that neither acknowledges nor rejects a failed message. JetStream redelivers the
// message, but RabbitMQ does not while the connection is open.
func testUnacknowledgedMessage(t *testing.T, s *harness.Session, want ...string) {
	r := prepareRun(t, s, variation(t, "consumer-keeps-what-failed"))
	v, err := r.recheck(t.Context(), 0, parseScenario(t, withFaults("workload: [{place: {order: o1}}, {place: {order: o2}}]\n", faultAt(`consumer.0/postgres "insert deduplication, insert effects" #3 before`, "cut"))))
	wantViolated(t, v, err, want...)
	if want != nil && !strings.Contains(judgementText(v), "the last delivery to consumer.0 was the event of o2") {
		t.Errorf("the evidence does not say what is stuck:\n%s", judgementText(v))
	}
}
