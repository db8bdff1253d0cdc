package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestASenderThatGivesUpMustLeaveATrace(t *testing.T) {
	t.Parallel()
	const byRowID = "SELECT orders.id FROM outbox JOIN orders ON ref = payload->>'order' WHERE rejections > 0"
	sc := withFaults(twoOrders, faultAt(`relay.0/broker "publish" #1 before`, "cut"))
	for name, violated := range map[string]string{"relay-gives-up-with-a-trace": "", "relay-gives-up-without-a-trace": properties.NoLostEvent} {
		t.Run(name, func(t *testing.T) {
			target := variation(t, name)
			target.Limits.GivesUp, target.Drain.Seconds = byRowID, 2 // the relay gives up only after its timeout
			v, err := prepareRun(t, borrowSession(t), target).recheck(t.Context(), 0, parseScenario(t, sc))
			wantViolated(t, v, err, strings.Fields(violated)...)
			if violated != "" {
				if !strings.Contains(judgementText(v), "limits.gives-up does not return o1") {
					t.Errorf("the evidence does not mention the query:\n%s", judgementText(v))
				}
			} else if notes := v.Judgement.Notes; len(notes) != 1 || !strings.Contains(notes[0].Text, "gave up") {
				t.Errorf("the notes are %v, want one about the event that was given up", notes)
			}
		})
	}
}
