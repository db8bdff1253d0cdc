package sweep

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/trial"
)

// recordClassesOnce lets the target's JVMs write their class archives, if they lack them and start slowly. That takes a
// trial which is not judged, because its processes are not killed but shut down. The other jobs go on meanwhile, and use
// the archives from their next start on.
func (w Worker) recordClassesOnce(ctx context.Context) {
	r := w.run
	if r.LacksClassArchive == nil || r.Pool.startCost() < slowStartTime || r.hasRecordedClasses.Swap(true) || !r.LacksClassArchive() {
		return
	}
	s := r.FaultFreeRuns()[0].Scenario
	s.Workload = s.Workload[:1] // an order loads the classes that a restarted process needs first
	if _, err := w.executeOnce(ctx, s, trial.Options{RecordsClasses: true}); err != nil {
		r.Options.Log.Debug("the trial for the class archives has failed", "error", err)
	}
}
