//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// Requests that share a connection also share a transaction. A rollback of one request undoes half of the other.
// If the app never rolls back, only a crash shows the bug.
func TestRequestsThatShareAConnection(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, app string
		aborts    bool
		violates  string
	}{
		{"one is rolled back", "app-shares-a-connection", true, properties.NoGhostEvent},
		{"a crash between the two", "app-shares-a-connection", false, properties.NoLostEvent},
		{"each statement takes a connection", "app-pools-its-statements", true, properties.NoGhostEvent},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			target := variation(t, c.app)
			target.App.Abort = c.aborts
			result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 1, Faults: []faults.Kind{faults.Kill}, Points: "app.0/postgres", Replays: 1, StopAtFirst: c.aborts})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == c.violates && p.Verdict == properties.Fail }) {
				t.Errorf("%s, want %s violated: %v, %+v", result.Verdict, c.violates, result.Why, result.Properties)
			}
		})
	}
}
