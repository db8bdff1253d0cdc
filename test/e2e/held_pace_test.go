package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// The orders pile up with either pace. Only a batch, or a hold that outlasts the delivery deadline, costs a start.
func TestOrdersPileUpWhileTheRelaysAreHeld(t *testing.T) {
	s := borrowSession(t)
	const twoOrders = `workload: [{place: {order: o2}}, {place: {order: o3}}]`
	for name, c := range map[string]struct {
		segment  string
		deadline float64
		restarts int
	}{
		"held":     {`pace: held, ` + twoOrders, 30, 0},
		"batch":    {`pace: batch, ` + twoOrders, 30, 1},
		"too long": {`pace: held, workload: [{overlap: [{order: o2}, {order: o3}], open: 1100ms}]`, 0.2, 1},
	} {
		target := withRelays(reference(t), 1)
		target.Drain.Seconds = c.deadline
		v := runTrials(t, s, target, parseScenario(t, oneOrder+`segments: [{`+c.segment+`}]`), 1)[0]
		if v.Judgement.Verdict != properties.Pass {
			t.Fatalf("%s: %s", name, judgementText(v))
		}
		var claimed []int64
		for _, e := range v.History[history.NewView(v.History).Call("o2").Seq:] {
			if w := e.Wire; w != nil && w.Label == "select outbox" && w.What == history.WireReply {
				claimed = append(claimed, w.Rows)
			}
		}
		restarts := 0
		for _, count := range report.StartsOf(v.History).Counts {
			if count.Cause != report.StartForTrial {
				restarts += count.Processes
			}
		}
		// The hold uses up the time of the relay's batch. After half a second, the relay leaves the second row to a further claim.
		if slices.Index(claimed, 2) != 0 || restarts != c.restarts {
			t.Errorf("%s: the claims found %v rows after %d restarts, want both orders at once after %d", name, claimed, restarts, c.restarts)
		}
	}
}
