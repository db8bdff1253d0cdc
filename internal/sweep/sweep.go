package sweep

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Sweep tests the cells of the recorded runs that passed. The fault-free runs that are not recorded yet take their turn
// among the cells, and each adds its own cells when it has passed. Sweep also injects second faults while the target
// recovers from some of the first faults.
func (r *Run) Sweep(ctx context.Context) error {
	r.coverage, r.runPlans = newCoverage(), nil
	s := newScheduler(r, phaseSweep, nil, newSecondFaults(r.Options))
	// The quick plan takes as long as its slowest trial, so its recordings and their cells must begin early.
	cellsFirst := plan.LikeliestCells
	if r.Options.Quick {
		cellsFirst = 1
	}
	runs := r.Recorder.missingRuns()
	if r.hasOrder() && r.hasContestAmongCells() && r.Options.PointFilter == "" {
		runs = append(runs, r.contestRun())
	}
	s.queue.holdsBackOthers, s.queue.areRoutesApart = r.holdsBackOthers, !r.Options.StopAtFirst
	s.queue.addRuns(runs, cellsFirst)
	for _, rec := range r.Recorder.passedRecordings() {
		if err := s.queueCellsOf(ctx, rec); err != nil {
			return err
		}
	}
	if err := s.runAll(ctx); err != nil {
		return err
	}
	hasCells := slices.ContainsFunc(r.runPlans, func(run plan.RunPlan) bool { return len(run.Cells) > 0 })
	if r.coverage.hasCellWithReason(plan.ReasonCannotSilence) {
		r.notes.add(properties.Note{Text: "No silence was injected, because this machine cannot make a connection silent. That takes Linux with the socket option TCP_MD5SIG."})
	} else if !hasCells && len(r.runPlans) == len(r.FaultFreeRuns()) { // otherwise the options may select only cells of another run
		return InputErrorf("no cell of the recorded runs matches --faults %v --points '%s'", r.Options.faultKinds(), r.Options.PointFilter)
	}
	return nil
}

// holdsBackOthers reports whether a cell's trial should have the processors, because it may end the run, or because other trials would
// only prove the same bug beside it. On the real clock, a proof leaves the processors idle.
func (r *Run) holdsBackOthers(c plan.Cell) bool {
	if r.Options.Quick && (r.skipsTime() || r.lacksOutbox(c.Scenario)) {
		return c.IsSuspect() || r.Options.StopAtFirst && c.IsLongBrokerOutage()
	}
	return c.IsSuspect() && r.Options.StopAtFirst
}

// recordAndQueueCells executes a fault-free run, and queues its cells if it passes.
func (s *scheduler) recordAndQueueCells(ctx context.Context, worker int, item *workItem) error {
	r, run := s.run, *item.faultFreeRun
	if confirmed, _ := r.Findings.FirstConfirmedStatus(); confirmed && r.Options.StopAtFirst {
		return nil
	}
	if run.Name == plan.RunContest {
		if r.Budget.isUsedUp() {
			return nil
		}
		return cmp.Or(r.runContest(ctx, worker), r.errIfStopped())
	}
	if err := r.Recorder.record(ctx, worker, run, func() bool { return s.queue.retryAlone(item) }); err != nil {
		return err
	}
	for _, rec := range r.Recorder.passedRecordings() {
		if rec.Run.Name == run.Name {
			return cmp.Or(s.queueCellsOf(ctx, rec), r.errIfStopped())
		}
	}
	return r.errIfStopped()
}

// queueCellsOf plans the cells of a recording, and merges those of this shard into the queue.
func (s *scheduler) queueCellsOf(ctx context.Context, rec plan.Recording) error {
	r, o := s.run, s.run.planOptions()
	run, err := parallel.Compute(ctx, func() plan.RunPlan { return plan.ForRun(rec, o) })
	if err != nil {
		return err
	}
	s.withLock(func() {
		r.addRunPlan(run)
		all := plan.Order(r.runPlans, o)
		races := s.secondFaults.addRun(rec, all)
		own := r.selectShardCells(r.withoutEarlyCells(run.Cells))
		s.progress.add(own)
		s.queue.mergeCells(own, all)
		s.queueSecondFaults(plan.LikeliestCells, races)
	})
	// One recording with a hazard is enough. The other hazards that a run follows come from trials with a fault.
	if j, known := r.Baselines.storedJudgement(rec.Run.Scenario); known && !s.hasFollowedRecordedHazard.Load() && s.queueKillsIfHazard(rec, j) {
		s.hasFollowedRecordedHazard.Store(true)
	}
	return nil
}

// RunCells executes the given cells, without the second faults of their recoveries.
func (r *Run) RunCells(ctx context.Context, phase string, cells []plan.Cell) error {
	r.coverage.addPlannedCells(cells...)
	return newScheduler(r, phase, cells, &SecondFaults{}).runAll(ctx)
}

// Plan returns the cells of the recorded runs, in the order in which the sweep tests them. It also starts a new
// crash matrix that lists these cells and the omitted cells.
func (r *Run) Plan(ctx context.Context) (cells []plan.Cell, err error) {
	p, err := parallel.Compute(ctx, r.planCells)
	if err != nil {
		return nil, err
	}
	r.coverage, r.runPlans = newCoverage(), nil
	for _, run := range p.Runs {
		r.addRunPlan(run)
	}
	return p.Cells, nil
}

// addRunPlan keeps the plan of one recording, and adds its cells to the crash matrix.
func (r *Run) addRunPlan(run plan.RunPlan) {
	if run.ExtendedScenario != nil {
		r.Baselines.setBaseline(*run.ExtendedScenario, properties.BaselineOf(run.Recording.History))
	}
	if run.Recording.Run.Name == plan.RunOperations { // each cell has some of the run's steps, under the same names
		baseline := properties.BaselineOf(run.Recording.History)
		for _, c := range run.Cells {
			r.Baselines.setBaseline(c.Scenario, baseline)
		}
	}
	if first := run.Recording.Run.Scenario; r.Options.Quick && run.Recording.Run.Name == plan.RunStepwise { // some cells place only one order
		first.Workload = first.Workload[:1]
		r.Baselines.tryBorrow(first, run.Recording.Run.Scenario)
	}
	names := namesOf(r.FaultFreeRuns())
	r.runPlans = append(r.runPlans, run)
	slices.SortStableFunc(r.runPlans, func(a, b plan.RunPlan) int {
		return slices.Index(names, a.Recording.Run.Name) - slices.Index(names, b.Recording.Run.Name)
	})
	r.coverage.addExchangeRows(run.Recording)
	r.coverage.addPlannedCells(run.Cells...)
	r.coverage.addOmittedCells(run.Omitted...)
}

func (r *Run) planCells() plan.Plan { return plan.New(r.Recorder.passedRecordings(), r.planOptions()) }

func (r *Run) planOptions() plan.Options {
	// The lease time is how long one instance may block the other instances of its role from taking over its work.
	// The target's own leases expire within its delivery deadline. With several consumers, a consumer's lease time
	// is the sum of the delivery deadline and the broker's acknowledgement timeout.
	deadline := r.Target.Drain.Time()
	leases := map[string]time.Duration{targets.RoleApp: deadline, targets.RoleRelay: deadline, targets.RoleConsumer: deadline}
	for _, c := range manifest.ConsumersOf(r.Target.Manifest) {
		if leases[c.Key] = deadline; c.Replicas > 1 {
			r.Recorder.mu.Lock()
			leases[c.Key] += r.Recorder.longestAckTimeout
			r.Recorder.mu.Unlock()
		}
	}
	return plan.Options{
		Faults: r.Options.Faults, PointFilter: r.Options.PointFilter, HasSingleOrder: r.Options.Orders == 1, OmitsAlikeCells: r.Options.TrialsPerBoot != 1,
		AutoCommitInterval: r.Servers.AutoCommitInterval, LeaseByRole: leases, HarnessWritesOrders: len(r.Target.App.SQL) > 0,
		Broker: r.Servers.Broker, CannotSilence: r.Servers.CannotSilence, Quick: r.Options.Quick,
		HasOwnConsumer: !r.Target.HasBuiltinConsumer(), FailedBefore: r.failedBefore,
		RoutesForRelays: r.routesForRelays(), RoutesForHandlers: r.routesForHandlers(), RouteByName: r.routeShapes(),
	}
}

// PlannedCells returns the cells that the sweep will test, without second faults.
func (r *Run) PlannedCells() []plan.Cell {
	return slices.DeleteFunc(r.planCells().Cells, r.cannotAfford)
}

// selectShardCells returns the cells that belong to this run's shard. It marks the other cells in the crash matrix
// as belonging to other shards.
func (r *Run) selectShardCells(all []plan.Cell) []plan.Cell {
	if r.Options.Shard.Of == 0 {
		return all
	}
	own := plan.CellsOfShard(all, r.Options.Shard.Index, r.Options.Shard.Of)
	for _, c := range all {
		r.coverage.setCellStatus(c, report.NotTried, report.ReasonShard)
	}
	for _, c := range own {
		r.coverage.setCellStatus(c, report.NotTried, "")
	}
	return own
}

// planDigest returns a hash of the target's manifest, the target's schema, and the options that decide which cells
// exist. Shards with different hashes do not belong to the same run.
func planDigest(t targets.Target, o Options) (string, error) {
	text, err := json.Marshal(struct {
		Manifest  targets.Manifest
		Schema    []string
		Consumers map[string][]string `json:",omitempty"`
		Orders    int
		Faults    []faults.Kind
		Points    string
		Depth     int
		Quick     bool                `json:",omitempty"` // a whole sweep keeps the digest that older releases gave it
		Incidents []incident.Incident `json:",omitempty"`
		Route     string              `json:",omitempty"`
	}{secret.Masked(o.Secrets, t.Manifest), t.SchemaSQL, t.ConsumerSchemaSQL, o.Orders, slices.Sorted(slices.Values(o.faultKinds())), o.PointFilter, o.Depth, o.Quick, o.Incidents, o.Route})
	if err != nil {
		return "", fmt.Errorf("compute the digest of the plan: %w", err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(text)), nil
}

func (r *Run) skipsTime() bool { return r.Servers.Clock != nil && r.Servers.Clock.WhyReal() == "" }
