//go:build whole

package harness

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A role that never starts again after a kill is convicted of what it owes. One that takes dozens of
// starts, within its promise, passes.
func TestACrashLoop(t *testing.T) {
	t.Parallel()
	for role, c := range map[string]struct{ point, owes string }{
		targets.RoleRelay:    {`relay.0/broker "publish" #1 before`, properties.NoLostEvent},
		targets.RoleConsumer: {`consumer.0/broker "deliver" #1 before`, properties.AppliedOnce},
	} {
		failing := func(t *testing.T, lastFailure int, seconds float64) *run {
			target := variation(t, role+"-fails-to-start")
			schema(fmt.Sprintf("CREATE SEQUENCE starts; CREATE VIEW held AS SELECT n BETWEEN 2 AND %d FROM nextval('starts') n", lastFailure))(&target)
			target.Drain.Seconds = seconds
			if role == targets.RoleConsumer {
				target = own(target)
				target.Consumer.Replicas = 1
			}
			return prepared(t, borrow(t), target)
		}
		killed := faulted(oneOrder, at(c.point, "kill"))
		t.Run(role+" for ever", func(t *testing.T) {
			v, err := failing(t, 1e6, 0.2).tryAgain(t.Context(), 0, parse(t, killed))
			wantViolated(t, v, err, c.owes)
			if !strings.Contains(toldOf(v), "another instance has the lock") {
				t.Errorf("the evidence lacks the process's own error:\n%s", toldOf(v))
			}
			violation, _ := triage.ViolationOf(v.Judgement, c.owes, "")
			if told := story.Tell(v.History, c.owes, violation); told.Cause == nil || told.Cause.Name != "crash-loop" {
				t.Errorf("the story is %+v", told)
			}
		})
		t.Run(role+" for a time", func(t *testing.T) {
			v, err := failing(t, 23, 10).try(t.Context(), 0, parse(t, killed))
			wantViolated(t, v, err)
			exits := slices.DeleteFunc(v.History, func(e properties.Event) bool { return e.Process == nil || e.Process.What != "exited" })
			if len(exits) != 22 {
				t.Errorf("%d exits, want 22", len(exits))
			}
		})
	}
}
