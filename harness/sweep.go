package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// kafkaCommits is how often Kafka's clients commit their offsets if they are not told otherwise:
// auto.commit.interval.ms.
const kafkaCommits = 5 * time.Second

// beforeSlow is how many cells are visited before those that take their time: most bugs show
// by then, and there are others left to be visited beside these.
const beforeSlow = 32

// sweep visits the cells of the recorded runs, and strikes a second time where the first
// fault left something to recover from.
func (r *run) sweep(ctx context.Context) error {
	all, err := r.plan()
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return &InputError{fmt.Sprintf("no cell of the recorded runs matches --faults %v --points '%s'", r.options.Faults, r.options.Points)}
	}
	seconds := r.newSeconds(all)
	w := r.newWalk(seconds.apart(r.share(all)), seconds)
	for _, rec := range r.recordings {
		if w.strikeHazard(rec, properties.Judge(rec.History)) {
			break
		}
	}
	return w.visit(ctx)
}

// plan derives the cells of the recorded runs, likeliest first, and begins the
// matrix with them and with those that the rules leave out.
func (r *run) plan() ([]plan.Cell, error) {
	r.coverage = newCoverage()
	o := plan.Options{Faults: r.options.Faults, Points: r.options.Points, Alone: r.options.Orders == 1}
	if r.session.stacks[0].Broker.Kind() == broker.Kafka {
		o.CommitEvery = kafkaCommits
	}
	o.Leases, o.PlayedApp = r.leases(), len(r.target.App.SQL) > 0
	o.Chained = r.options.Chain > 1
	var slow, last, cells []plan.Cell
	for _, rec := range r.recordings {
		r.coverage.record(rec)
		atWork := plan.AtWork(rec, o)
		if len(atWork) > 0 { // these cells may place more orders than the run did
			r.baseOn(atWork[0].Scenario, properties.BaselineOf(rec.History))
		}
		late := slices.Concat(plan.Outage(rec, o), plan.Slowly(rec, o), plan.LongTransaction(rec, o), atWork)
		some, left := plan.Cells(rec, o)
		cells = append(cells, some...)
		for _, c := range late {
			if c.Last {
				last = append(last, c)
			} else {
				slow = append(slow, c)
			}
		}
		for _, c := range append(late, some...) {
			r.coverage.plan(c)
		}
		for _, l := range left {
			r.coverage.leave(l.Run, l.Fault, l.Reason)
		}
	}
	plan.Likeliest(cells)
	// A cell that fails in a chain is proven twice, and the likeliest fail too often for that.
	copy(cells, plan.Alone(cells[:min(glanced, len(cells))]...))
	cells = slices.Insert(cells, min(max(beforeSlow, len(cells)/2), len(cells)), last...)
	cells = slices.Insert(cells, min(beforeSlow, len(cells)), slow...)
	var err error
	r.digest, err = planDigest(r.target, r.options)
	return cells, err
}

// leases is how long an instance of each role may keep its work from the others. A lease of the target's
// own is within its promise. The broker's counts where there is a second consumer to take over.
func (r *run) leases() map[string]time.Duration {
	promise := r.target.Drain.Time()
	leases := map[string]time.Duration{targets.RoleApp: promise, targets.RoleRelay: promise, targets.RoleConsumer: promise}
	if c := r.target.Consumer; c != nil && c.Replicas > 1 {
		leases[targets.RoleConsumer] += r.ackWait
	}
	return leases
}

// share is this shard's part of the cells. The others are left to the others.
func (r *run) share(all []plan.Cell) []plan.Cell {
	if r.options.Shard.Of == 0 {
		return all
	}
	mine := plan.Part(all, r.options.Shard.Index, r.options.Shard.Of)
	for _, c := range all {
		r.coverage.set(c, report.NotTried, report.ReasonShard)
	}
	for _, c := range mine {
		r.coverage.set(c, report.NotTried, "")
	}
	return mine
}

// statusOf is what became of the cell that a trial visits, and why when that says
// too little.
func statusOf(v triage.Visit) (report.Status, string) {
	switch {
	case !v.Fired():
		return report.NotReached, v.WhyUnfired()
	case v.Judgement.Verdict == properties.Fail:
		return report.Violated, ""
	case v.Judgement.Verdict == properties.UnknownResult:
		return report.Exercised, cmp.Or(strings.Join(v.Reasons(), "; "), "no reason was given")
	}
	return report.Exercised, ""
}

func (r *run) stop() error {
	if r.stopped() {
		return errStop
	}
	return nil
}

// tryUntilFired repeats a trial whose fault did not fire, or that came to no
// verdict, a bounded number of times. The last trial counts. Where nothing was there to strike,
// the next one begins as the recorded run did.
func (r *run) tryUntilFired(ctx context.Context, worker int, c plan.Cell) (triage.Visit, error) {
	var again trial.Manner
	v, err := r.inquire(worker).TryNew(ctx, c.Scenario, false)
	// A trial with trouble has been repeated.
	for i := 1; i < tries && err == nil && v.Trouble == nil; i++ {
		if v.Fired() && v.Judgement.Verdict != properties.UnknownResult || v.Judgement.Verdict == properties.Fail {
			break
		}
		r.options.Log.Debug("trial repeated", "cell", c.String(), "verdict", v.Judgement.Verdict, "why", v.Reasons())
		again.AsRecorded, again.Suspect = again.AsRecorded || !v.Fired(), v.Fired()
		v, err = r.execute(ctx, worker, c.Scenario, again)
	}
	return v, err
}
