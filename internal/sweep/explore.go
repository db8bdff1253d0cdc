package sweep

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxExploredRelays is the largest number of relays in a random scenario, if the target sets no limit.
const MaxExploredRelays = 3

// explore executes random scenarios until the time limit or the trial limit is reached. The scenarios prefer
// faults that the sweep has not tested. The same seed and options give the same scenarios, unless the sweep ran
// out of time or could not reach a cell. With a time limit, the number of scenarios may vary.
func (r *Run) explore(ctx context.Context) error {
	o := r.Options
	recordings, shape := r.Recorder.passedRecordings(), TargetShape(r.Target, o.Orders)
	shape.Broker = r.Servers.Broker
	space, err := parallel.Compute(ctx, func() plan.ScenarioSpace {
		return plan.NewSpace(shape, recordings, max(1, r.Target.Relays(MaxExploredRelays)), o.Faults)
	})
	if err != nil {
		return err
	}
	if space.Empty() {
		return InputErrorf("there is nothing to explore: the recorded runs show no exchange")
	}
	if !o.SkipSweep {
		space = space.PreferUntested(r.coverage.testedFaults())
	}
	var mu sync.Mutex
	start, explored := time.Now(), &report.Explored{}
	r.explorationStats = explored
	return parallel.Times(ctx, r.Pool, cmp.Or(o.ExploreTrials, math.MaxInt), func(ctx context.Context, worker, i int) error {
		// After the time limit, no new scenario starts. The running trials continue.
		if o.ExploreTime > 0 && time.Since(start) >= o.ExploreTime {
			return cmp.Or(ctx.Err(), parallel.ErrStop)
		}
		if o.Shard.Of > 0 && i%o.Shard.Of != o.Shard.Index-1 {
			return nil
		}
		w, s, name := r.Worker(worker), space.Draw(o.Seed, i), fmt.Sprintf("random scenario %d of seed %d", i, o.Seed)
		t, err := w.executeFor(ctx, s, gate.ForExploring, trial.Options{})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		t.IsRandom = true
		fired := t.FiredFaultCount()
		mu.Lock()
		explored.Trials++
		explored.Faults += len(s.Faults)
		explored.Struck += fired
		if fired < len(s.Faults) {
			explored.Partly++
		}
		mu.Unlock()
		// A random fault may never fire. A trial with such a fault counts as partly exercised, and not as passed.
		// The violations of that trial still count.
		if fired == len(s.Faults) || t.InfraErr != nil || t.Judgement.Verdict == properties.Fail {
			if err := w.Triage(ctx, t, name); err != nil {
				return err
			}
		}
		mu.Lock()
		defer mu.Unlock()
		r.ReportProgress("explore", explored.Trials, o.ExploreTrials)
		return r.errIfStopped()
	})
}
