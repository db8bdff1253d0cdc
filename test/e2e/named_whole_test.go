//go:build whole

package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

func TestQuickJudgesOrdersThatTheAnswerNames(t *testing.T) {
	turns.Take(t)
	for name, violated := range map[string]string{
		"named-by-answer":                  "",
		"named-by-answer-saves-then-sends": properties.NoLostEvent,
		"named-by-answer-sends-then-saves": properties.NoGhostEvent,
	} {
		t.Run(name, func(t *testing.T) {
			want := properties.Fail
			if violated == "" {
				want = properties.Pass
			}
			var got []string
			for _, p := range wantVerdictOfRun(t, variation(t, name), harness.Options{Quick: true, Jobs: 2}, want).Properties {
				if len(p.Violations) > 0 {
					got = append(got, p.Name)
				}
			}
			if violated != "" && !slices.Equal(got, []string{violated}) {
				t.Errorf("violated: %v, want %s", got, violated)
			}
		})
	}
}

// The manifest names no .proto file, so the app is asked for the method's types.
func TestOrdersByGRPCReflection(t *testing.T) {
	target := cloneTarget(variation(t, "named-by-grpc-with-reflection"))
	target.App.Place, target.App.AbortBy = []targets.Request{{GRPC: "shop.Orders/Create", Body: `{"quantity": 2}`, ID: "body:$.id"}}, nil
	wantUnansweredOrderIsFound(t, target)
}
