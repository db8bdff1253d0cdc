//go:build whole

package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
)

func TestDoctorSaysThatTheReceiverRefuses(t *testing.T) {
	out := runDoctor(t, borrowSession(t), receiverTarget(t, "receiver-refuses-everything"))
	if !slices.ContainsFunc(out.Steps, func(s diagnosis.Step) bool { return strings.Contains(s.What, "the consumer did not answer with a 2xx") }) {
		t.Errorf("no step blames the consumer:\n%s", stepsText(out.Steps))
	}
}
