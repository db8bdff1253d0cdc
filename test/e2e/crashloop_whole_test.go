//go:build whole

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A role that never starts again after a kill violates the property that needs its work. A role that needs many
// starts passes if it meets the delivery deadline.
func TestACrashLoop(t *testing.T) {
	t.Parallel()
	for role, c := range map[string]struct{ point, violates string }{
		targets.RoleRelay:    {`relay.0/broker "publish" #1 before`, properties.NoLostEvent},
		targets.RoleConsumer: {`consumer.0/broker "deliver" #1 before`, properties.AppliedOnce},
	} {
		failing := func(t *testing.T, lastFailure int, seconds float64) *run {
			target := variation(t, role+"-fails-to-start")
			addSchema(fmt.Sprintf("CREATE SEQUENCE starts; CREATE VIEW held AS SELECT n BETWEEN 2 AND %d FROM nextval('starts') n", lastFailure))(&target)
			target.Drain.Seconds = seconds
			if role == targets.RoleConsumer {
				target = cloneTarget(target)
				target.Consumer.Replicas = 1
			}
			return prepareRun(t, borrowSession(t), target)
		}
		killed := withFaults(oneOrder, faultAt(c.point, "kill"))
		t.Run(role+" for ever", func(t *testing.T) {
			v, err := failing(t, 1e6, 0.2).recheck(t.Context(), 0, parseScenario(t, killed))
			wantViolated(t, v, err, c.violates)
			if !strings.Contains(judgementText(v), "another instance has the lock") {
				t.Errorf("the evidence lacks the process's own error:\n%s", judgementText(v))
			}
			violation, _ := triage.ViolationOf(v.Judgement, c.violates, "")
			if reported := story.ExplainViolation(v.History, c.violates, violation); reported.Cause == nil || reported.Cause.Name != "crash-loop" {
				t.Errorf("the story is %+v", reported)
			}
		})
		t.Run(role+" for a time", func(t *testing.T) {
			v, err := failing(t, 23, 10).try(t.Context(), 0, parseScenario(t, killed))
			wantViolated(t, v, err)
			exits := slices.DeleteFunc(v.History, func(e properties.Event) bool { return e.Process == nil || e.Process.What != "exited" })
			if len(exits) != 22 {
				t.Errorf("%d exits, want 22", len(exits))
			}
		})
	}
}
