//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Two transactions whose transaction ids and row ids are in opposite orders can lose an event without any fault. A
// default run finds that.
func TestTransactionsThatCross(t *testing.T) {
	s := borrowSession(t)
	for _, c := range []struct {
		target targets.Target
		want   properties.Verdict
	}{{variation(t, "relay-remembers-an-id-below-the-horizon"), properties.Fail}, {reference(t), properties.Pass}} {
		t.Run(c.target.Name, func(t *testing.T) {
			result, err := s.Run(t.Context(), c.target, harness.Options{Out: t.TempDir(), Orders: 1, SkipSweep: true})
			if err != nil {
				t.Fatal(err)
			}
			if result.Verdict != c.want {
				t.Fatalf("%s, want %s: %v, %+v", result.Verdict, c.want, result.Why, result.Properties)
			}
			for _, p := range result.Properties {
				if len(p.Violations) > 0 && p.Name != properties.NoLostEvent {
					t.Errorf("%s is violated: %s", p.Name, p.Violations[0].Summary)
				}
			}
		})
	}
}
