//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// If a target is not ready in time without a fault, the error says what the harness observed.
func TestATargetThatIsNotReady(t *testing.T) {
	s := borrowSession(t)
	target := reference(t)
	target.App.Ready, target.App.ReadyWithin = targets.Ready{Get: "/up"}, 0.5
	r := prepareRun(t, s, target)
	_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "app.0 was not ready within 500ms", "GET /up", "connection refused", "app.ready-within")
}
