package harness

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
)

// chainLength is how many cells a chain visits if nothing else is asked for: by then the making of
// the database and the starts of the processes cost little for each.
const chainLength = 32

// chain strikes one standing system with the cells of an errand, one after another. They count when its
// whole history is a pass. A cell that found nothing to strike, or that a violation or a doubt points to,
// is visited alone, and the others of a chain that is no pass go to another one.
func (w *walk) chain(ctx context.Context, worker int, e *plan.Errand) error {
	r := w.run
	v, struck, taken, err := w.stand(ctx, worker, e)
	rest := w.agenda.Rest(e)
	if err != nil {
		return fmt.Errorf("%s: %w", chainName(e.Cells), err)
	}
	passed := v.Judgement.Verdict == properties.Pass && v.Fired()
	guilty, known := blamed(v, struck)
	if !passed {
		r.options.Log.Debug("chain broke", "segments", v.Segments, "why", v.WhyUnfired(), "reasons", v.Reasons())
	}
	var again []plan.Cell
	visited := 0
	for i, c := range e.Cells {
		switch {
		case !taken[i] || known && i == guilty:
		case !slices.Contains(struck, i):
			r.options.Log.Debug("nothing to strike in a chain", "cell", c.String())
			again = append(again, plan.Alone(c)...)
		case passed:
			visited++
			w.tell(c, report.Exercised, "", nil)
		default:
			again = append(again, c)
		}
	}
	r.lock(func() { r.trials += max(0, visited-1) })
	if again = append(again, rest...); !passed && !known {
		again = plan.Alone(again...)
	}
	var suspect *plan.Cell
	if known {
		if suspect = &e.Cells[guilty]; !passed {
			w.agenda.Broke(*suspect)
		}
	}
	if v.Judgement.Verdict == properties.UnknownResult {
		w.doubt(v, suspect, again)
	}
	w.agenda.Add(0, again...)
	return w.explain(ctx, worker, v, chainName(e.Cells), suspect)
}

// doubt keeps why a chain came to no verdict with the cells that are to clear it: the suspect, or else all.
func (w *walk) doubt(chain triage.Visit, suspect *plan.Cell, all []plan.Cell) {
	if suspect != nil {
		all = []plan.Cell{*suspect}
	}
	for _, c := range all {
		w.doubts.Store(c.String(), chainName(all)+": "+strings.Join(chain.Reasons(), "; "))
	}
}

// stand executes the chain of an errand, without the cells that are no longer worth it, or that
// another job has taken over. Struck is as of [plan.Links.Struck]; taken are the cells that were played.
func (w *walk) stand(ctx context.Context, worker int, e *plan.Errand) (v triage.Visit, struck []int, taken map[int]bool, err error) {
	r, links := w.run, plan.Chain(e.Cells)
	var of *properties.Baseline
	r.lock(func() { of = links.Baseline(r.baselines[workloadOf(e.Cells[0].Scenario)]) })
	r.baseOn(links.Scenario, of)
	taken = map[int]bool{}
	v, err = r.execute(ctx, worker, links.Scenario, trial.Manner{Wanted: func(segment int) bool {
		// An order in peace goes with the cell before it, but for the last. A trial that is repeated asks again.
		i, _ := lastCell(links.Cells, segment)
		if _, asked := taken[i]; !asked {
			if taken[i] = w.agenda.Claim(e, i) && w.worth(e.Cells[i]); taken[i] {
				w.count(e.Cells[i])
			}
		}
		return taken[i] || segment == len(links.Cells)-1
	}})
	r.baseOn(v.Scenario, of)
	return v, links.Struck(v.Scenario), taken, err
}

// explain visits the cell alone that a chain points to. A violation that was seen is not let go: where no trial
// has shown it at such a fault by then, it is told with the chain. So is a target that is not what it must be.
func (w *walk) explain(ctx context.Context, worker int, chain triage.Visit, name string, suspect *plan.Cell) (err error) {
	r := w.run
	if len(triage.Violated(chain.Judgement)) > 0 { // the next trial takes the logs away
		var lost error
		if chain.Logs, lost = r.session.keepLogs(chain.Logs); lost != nil {
			r.options.Log.Warn("the logs of a violation are lost", "error", lost)
		}
	}
	if suspect != nil && w.worth(*suspect) {
		_, err = w.alone(ctx, worker, *suspect)
	}
	if chain.Misbehaved || !r.findings.Explain(chain) {
		err = cmp.Or(err, r.inquire(worker).Take(ctx, chain, name))
	}
	return cmp.Or(err, r.stop())
}

// blamed is the cell that broke a chain: the one whose order is in a violation,
// or whose segment did not come to its end. Cells tells which cell each segment
// visits.
func blamed(v triage.Visit, cells []int) (int, bool) {
	for _, p := range v.Judgement.Results {
		for _, violation := range p.Violations {
			for i, s := range v.Scenario.Segments {
				if slices.ContainsFunc(s.Workload, func(step scenario.Step) bool { return step.Has(violation.Order) }) {
					return lastCell(cells, i)
				}
			}
		}
	}
	if v.Trouble != nil || v.Segments > len(cells) {
		return 0, false
	}
	// The first segment of the trial has no cell.
	return lastCell(cells, v.Segments-1)
}

// lastCell is the cell of a segment, or of the last segment before it that has
// one: what breaks an order in peace was struck before.
func lastCell(cells []int, segment int) (int, bool) {
	for i := min(segment, len(cells)-1); i >= 0; i-- {
		if cells[i] >= 0 {
			return cells[i], true
		}
	}
	return 0, false
}

// chainName says where a violation was seen that takes a whole chain.
func chainName(cells []plan.Cell) string { return cells[0].Run + ", in a chain" }

// keepLogs copies logs that the next trial would take away to a folder of the
// session, which goes with it.
func (s *Session) keepLogs(from string) (string, error) {
	to := filepath.Join(s.dir, "kept-"+rand.Text())
	if err := whole.Folder(to, from); err != nil {
		return "", fmt.Errorf("keep the logs of a chain: %w", err)
	}
	return to, nil
}
