//go:build whole

package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// A repeat that a consumer has acknowledged is not applied yet where it applies from a table of
// its own: a trial that ends before its next look there shows nothing.
func TestARepeatIsAppliedAfterItsAcknowledgement(t *testing.T) {
	r := calmly(t, "consumer-empties-its-inbox", inboxSchema)
	v, err := r.try(t.Context(), 0, parse(t, faulted(oneOrder, at(`consumer.0/broker "ack" #1 before`, "kill"))))
	if err != nil || v.Judgement.Verdict != properties.Fail || !v.AllFired() {
		t.Errorf("%s, want fail: %v\n%s", v.Judgement.Verdict, err, toldOf(v))
	}
}

// What a dead process has claimed for ever goes round, and is never applied. To prove that takes
// minutes; here it is asked whether it comes back.
func TestAnEventThatGoesRoundIsNeverApplied(t *testing.T) {
	r := calmly(t, "consumer-claims-for-ever", claimSchema)
	v, err := r.tryAgain(t.Context(), 0, parse(t, faulted(oneOrder, at(`consumer.0/postgres "insert claims" #1 unanswered`, "kill"))))
	if err != nil || v.Judgement.Verdict != properties.Fail || !v.AllFired() {
		t.Errorf("%s, want fail: %v\n%s", v.Judgement.Verdict, err, toldOf(v))
	}
}
