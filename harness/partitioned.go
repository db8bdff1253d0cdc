package harness

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// partitioned reports whether a fault-free run shows no loss but relays of which each has its
// own part of the events: fewer than the manifest asks for leave events unpublished, and all of
// them together leave none. Once could be luck, so each is seen twice.
func (r *run) partitioned(ctx context.Context, worker int, v triage.Visit) (bool, error) {
	fewer, all := v.Scenario, v.Scenario
	all.Replicas = 0
	relays := r.target.Relays(0)
	if r.target.Relays(fewer.Replicas) >= relays || !triage.Violates(v.Judgement, properties.NoLostEvent) {
		return false, nil
	}
	for _, s := range []scenario.Scenario{all, fewer, all} {
		again, err := r.try(ctx, worker, s)
		if err != nil {
			return false, err
		}
		expected := triage.Violates(again.Judgement, properties.NoLostEvent)
		if s.Replicas == 0 {
			expected = again.Judgement.Verdict == properties.Pass
		}
		if !expected {
			return false, nil
		}
	}
	r.findings.Doubt(fmt.Sprintf("one relay alone leaves events unpublished, and all %d together publish them: if each has its own part of the events, write limits: {partitioned: true}, and all will run in every trial; if one should do the work of all, events are lost", relays))
	return true, nil
}
