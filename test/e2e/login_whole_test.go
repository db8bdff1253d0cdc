//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/targets"
)

// The relay's readiness timeout is ten minutes, so the test ends only if the failed logins end the wait.
func TestARoleThatCannotLogInIsNotAwaited(t *testing.T) {
	s, target := borrowSession(t), relayWithLogin(t, "sslmode=require")
	target.Relay.Ready, target.Relay.ReadyWithin = targets.Ready{Log: "a line that never comes"}, 600
	out := runDoctor(t, s, target)
	wrong := out.Wrong()
	if wrong == nil || wrong.Name != diagnosis.Relay || !strings.Contains(wrong.What, "no usable connection") || !strings.Contains(wrong.Mend, "sslmode=disable") {
		t.Fatal(stepsText(out.Steps))
	}
	wantRunAgrees(t, s, target, *wrong)
}
