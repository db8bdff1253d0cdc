package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

// On a mail server, one fault makes each mutant fail with its own cause, and the reference passes the same fault.
func TestSmokeMutantsOnAMailServer(t *testing.T) {
	t.Parallel()
	const (
		refused     = `{at: 'relay.0/broker "publish" #1 before', do: refuse, with: 451}`
		unanswered  = `{at: 'relay.0/broker "publish" #1 unanswered', do: cut}`
		killedAfter = `{at: 'app.0/broker "publish" #1 after', do: kill}`
	)
	for _, c := range []struct{ name, target, fault, property, cause string }{
		{"a refusal", "polling", refused, "", ""},
		{"a refusal taken as sent", "mark-on-any-status", refused, properties.NoLostEvent, "gave-up-after-error"},
		{"a lost reply", "polling", unanswered, "", ""},
		{"a new id after a lost reply", "new-id-for-each-retry", unanswered, properties.AppliedOnce, "new-id-for-a-repeat"},
		{"a mail before the commit", "send-inside-transaction", killedAfter, properties.NoGhostEvent, "published-uncommitted"},
	} {
		if leftToWhole(c.name, "a lost reply", "a new id after a lost reply") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			wantCauseAtDestination(t, brokers.SMTP, c.target, c.fault, c.property, c.cause)
		})
	}
}
