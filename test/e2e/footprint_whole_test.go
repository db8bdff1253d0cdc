//go:build whole

package e2e

import (
	"cmp"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestPollingAndItsMutantsNeedNoQuery(t *testing.T) {
	t.Parallel()
	for _, b := range builtin.All() {
		fitsSession := b.SupportsBroker("nats") && b.SupportsDatabase("postgres") && b.Incident == ""
		// Only the manifest can say that a second consumer should have had an effect.
		if cmp.Or(b.ReferenceName, b.Name) != "polling" || !fitsSession || b.Name == "dedupe-shared-between-consumers" {
			continue
		}
		t.Run(b.Name, func(t *testing.T) {
			target := b.Target
			target.Committed, target.Pending, target.Event, target.Consumer = "", "", targets.EventRules{}, &targets.Consumer{Process: target.Consumer.Process}
			result, err := borrowSession(t).Run(t.Context(), target, harness.Options{Orders: 1, Replays: 1, StopAtFirst: true, Out: t.TempDir()})
			if b.ExpectedViolation == "" {
				wantVerdictOfResult(t, result, err, properties.Pass)
				return
			}
			wantVerdictOfResult(t, result, err, properties.Fail)
			if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == b.ExpectedViolation && len(p.Violations) > 0 }) {
				t.Errorf("%s was not violated: %+v", b.ExpectedViolation, result.Properties)
			}
		})
	}
}
