package harness

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// calmRuns is how many more fault-free runs tell whether an exchange comes every
// time.
const calmRuns = 5

// calms are more recordings of the fault-free runs, made when a fault finds
// nothing to strike. The zero value is ready, for all jobs together.
type calms struct {
	mu  sync.Mutex
	all map[string][]plan.Recording // by the name of the run
}

// byChance reports whether the exchange that a cell strikes is the schedule's
// choice: one fault-free run has it and another has not, as when two relays share
// what one of them took alone before.
func (r *run) byChance(ctx context.Context, worker int, c plan.Cell) (bool, error) {
	at := slices.IndexFunc(r.recordings, func(rec plan.Recording) bool { return rec.Run.Name == c.Run })
	if at < 0 {
		return false, nil
	}
	r.calms.mu.Lock()
	defer r.calms.mu.Unlock()
	for i := range calmRuns {
		if i == len(r.calms.all[c.Run]) {
			run := r.recordings[at].Run
			v, err := r.try(ctx, worker, run.Scenario)
			if err != nil {
				return false, fmt.Errorf("the fault-free %s run again: %w", run.Name, err)
			}
			if v.Judgement.Verdict != properties.Pass || len(triage.Violated(v.Judgement)) > 0 {
				// What it shows is not the run that was recorded, and counts as itself.
				return false, r.inquire(worker).Take(ctx, v, run.Name)
			}
			if r.calms.all == nil {
				r.calms.all = map[string][]plan.Recording{}
			}
			r.calms.all[c.Run] = append(r.calms.all[c.Run], plan.Recording{Run: run, History: v.History})
		}
		if !r.calms.all[c.Run][i].Shows(c.Fault) {
			return true, nil
		}
	}
	return false, nil
}
