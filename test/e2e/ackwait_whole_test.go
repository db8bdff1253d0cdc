//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A consumer with an inbox table acknowledges a duplicate before it applies it. The trial must wait for the
// consumer's next poll, or it misses the bug.
func TestADuplicateAppliedAfterItsAckIsFound(t *testing.T) {
	r := runWithBaseline(t, "consumer-empties-its-inbox", inboxSchema)
	v, err := r.try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`consumer.0/broker "ack" #1 before`, "kill"))))
	if err != nil || v.Judgement.Verdict != properties.Fail || !v.AllFaultsFired() {
		t.Errorf("%s, want fail: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}

// An event that a dead process has claimed for ever is redelivered endlessly and never applied. A full proof takes
// minutes, so the test uses the short waits of a replay.
func TestEndlessRedeliveryFails(t *testing.T) {
	r := runWithBaseline(t, "consumer-claims-for-ever", claimSchema)
	v, err := r.recheck(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`consumer.0/postgres "insert claims" #1 unanswered`, "kill"))))
	if err != nil || v.Judgement.Verdict != properties.Fail || !v.AllFaultsFired() {
		t.Errorf("%s, want fail: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}
