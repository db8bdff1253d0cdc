package sweep

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Sweep visits the cells of the recorded runs. Where a fault leaves something to recover from, it
// also injects second faults.
func (r *Run) Sweep(ctx context.Context) error {
	all, err := r.Plan()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return Invalid("no cell of the recorded runs matches --faults %v --points '%s'", r.Options.Faults, r.Options.Points)
	}
	seconds := r.NewSecondFaults(all)
	s := newScheduler(r, phaseSweep, seconds.unchainFirsts(r.ownShard(all)), seconds)
	for _, rec := range r.Recorder.Recordings {
		if s.queueHazard(rec, r.judge(rec.History)) {
			break
		}
	}
	return s.visitAll(ctx)
}

// firstLook visits the likeliest cells of the first fault-free run before the other runs are
// recorded. It serves a run that stops at its first violation: recording everything takes more
// trials than finding most bugs.
//
// If no cell fails, the sweep visits these cells again with what the other recordings have shown,
// such as the number of events of an order. If the budget leaves no time for that, the first look counts.
func (r *Run) firstLook(ctx context.Context) error {
	if err := r.Recorder.RecordFirst(ctx, 1); err != nil || r.Stopped() || !r.Recorder.AllPassed {
		return err
	}
	all, err := r.Plan()
	if err != nil {
		return err
	}
	cells := r.ownShard(all)
	cells = plan.WithoutChains(cells[:min(len(cells), plan.CellsInFirstLook)]...)
	if err := r.Visit(ctx, "first look", cells); err != nil || r.Stopped() {
		return err
	}
	for _, c := range cells {
		if entry := r.coverage.cells[c.String()]; entry.Status == report.Exercised && entry.Reason == "" {
			r.PassedFirstLook = append(r.PassedFirstLook, c.String())
		}
	}
	r.coverage = newCoverage() // the result shows these cells only if one failed, or after the sweep
	return nil
}

// Visit executes the given cells, without the second faults of their recoveries.
func (r *Run) Visit(ctx context.Context, phase string, cells []plan.Cell) error {
	r.coverage.addPlanned(cells...)
	return newScheduler(r, phase, cells, &SecondFaults{}).visitAll(ctx)
}

// Plan returns the cells of the recorded runs in the order of their visit. It starts a new coverage
// matrix with these cells and with the omitted ones.
func (r *Run) Plan() (cells []plan.Cell, err error) {
	p := r.planCells()
	r.coverage = newCoverage()
	for _, run := range p.Runs {
		if run.Extended != nil {
			r.Baselines.set(*run.Extended, properties.BaselineOf(run.Recording.History))
		}
		r.coverage.addExchanges(run.Recording)
		r.coverage.addPlanned(run.Cells...)
		r.coverage.addOmitted(run.Omitted...)
	}
	r.planDigest, err = planDigest(r.Target, r.Options)
	return p.Cells, err
}

func (r *Run) planCells() plan.Plan {
	// A lease is how long an instance may keep its work from the other instances of its role. The
	// target's own leases end within its delivery deadline. The broker's ack wait adds to that if a
	// second consumer can take over.
	deadline := r.Target.Drain.Time()
	leases := map[string]time.Duration{targets.RoleApp: deadline, targets.RoleRelay: deadline, targets.RoleConsumer: deadline}
	if c := r.Target.Consumer; c != nil && c.Replicas > 1 {
		leases[targets.RoleConsumer] += r.Recorder.ackWait
	}
	return plan.New(r.Recorder.Recordings, plan.Options{
		Faults: r.Options.Faults, Points: r.Options.Points, SingleOrder: r.Options.Orders == 1, Chained: r.Options.Chain > 1,
		AutoCommitInterval: r.Servers.AutoCommitInterval, Leases: leases, HarnessPlaysApp: len(r.Target.App.SQL) > 0,
	})
}

// PlannedTrials returns the cells of each trial of a sweep in which no chain fails or is split.
// Second faults are not included.
func (r *Run) PlannedTrials() (trials [][]plan.Cell) {
	cells := r.planCells().Cells
	q := newQueue(r.NewSecondFaults(cells).unchainFirsts(cells), r.Options.Chain)
	for item := q.next(); item != nil; item = q.next() {
		trials = append(trials, item.cells)
	}
	return trials
}

// ownShard returns the cells of this run's shard. The coverage marks the rest as left to other shards.
func (r *Run) ownShard(all []plan.Cell) []plan.Cell {
	if r.Options.Shard.Of == 0 {
		return all
	}
	own := plan.CellsOfShard(all, r.Options.Shard.Index, r.Options.Shard.Of)
	for _, c := range all {
		r.coverage.set(c, report.NotTried, report.ReasonShard)
	}
	for _, c := range own {
		r.coverage.set(c, report.NotTried, "")
	}
	return own
}

// planDigest identifies what is swept: the target's manifest and schema, and the options that
// decide which cells exist. Shards with different digests do not belong to the same run.
func planDigest(t targets.Target, o Options) (string, error) {
	kinds := o.Faults
	if kinds == nil {
		kinds = plan.DefaultFaults()
	}
	text, err := json.Marshal(struct {
		Manifest targets.Manifest
		Schema   []string
		Orders   int
		Faults   []faults.Kind
		Points   string
		Depth    int
	}{t.Manifest, t.SchemaSQL, o.Orders, slices.Sorted(slices.Values(kinds)), o.Points, o.Depth})
	if err != nil {
		return "", fmt.Errorf("compute the digest of the plan: %w", err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(text)), nil
}
