//go:build whole

package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// An app whose requests share a connection has their transactions in one. Where one of them is
// rolled back, it takes half of the other with it; where none can be, it takes a crash.
func TestRequestsThatShareAConnection(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, app string
		aborts    bool
		convicts  string
	}{
		{"one is rolled back", "app-shares-a-connection", true, properties.NoGhostEvent},
		{"a crash between the two", "app-shares-a-connection", false, properties.NoLostEvent},
		{"each statement takes a connection", "app-pools-its-statements", true, properties.NoGhostEvent},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := borrow(t)
			target := variation(t, c.app)
			target.App.Abort = c.aborts
			result, err := s.Run(t.Context(), target, Options{Out: t.TempDir(), Orders: 1, Faults: []faults.Kind{faults.Kill}, Points: "app.0/postgres", Replays: 1, StopAtFirst: c.aborts})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(result.Properties, func(p report.Property) bool { return p.Name == c.convicts && p.Verdict == properties.Fail }) {
				t.Errorf("%s, want %s violated: %v, %+v", result.Verdict, c.convicts, result.Why, result.Properties)
			}
		})
	}
}
