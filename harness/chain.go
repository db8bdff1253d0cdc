package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/search"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// chainLength is how many cells a chain visits if nothing else is asked for: by then the making of
// the database and the starts of the processes cost little for each.
const chainLength = 32

// chain strikes one standing system with the cells of an errand, one after another. They count when its
// whole history is a pass. A cell that found nothing to strike, or that a violation or a doubt points to,
// is visited alone, and the others of a chain that is no pass go to another one.
func (w *walk) chain(ctx context.Context, worker int, e *search.Errand) error {
	r := w.run
	v, struck, taken, err := w.stand(ctx, worker, e)
	rest := w.agenda.Rest(e)
	if err != nil {
		return fmt.Errorf("%s: %w", chainName(e.Cells), err)
	}
	passed := v.judgement.Verdict == properties.Pass && v.fired()
	blamed, known := v.blamed(struck)
	if !passed {
		r.options.Log.Debug("chain broke", "segments", v.segments, "why", v.whyUnfired(), "reasons", v.reasons())
	}
	var again []search.Cell
	visited := 0
	for i, c := range e.Cells {
		switch {
		case !taken[i] || known && i == blamed:
		case !slices.Contains(struck, i):
			r.options.Log.Debug("nothing to strike in a chain", "cell", c.String())
			again = append(again, search.Alone(c)...)
		case passed:
			visited++
			w.tell(c, report.Exercised, "", nil)
		default:
			again = append(again, c)
		}
	}
	r.findings.lock(func() { r.findings.trials += max(0, visited-1) })
	if again = append(again, rest...); !passed && !known {
		again = search.Alone(again...)
	}
	var suspect *search.Cell
	if known {
		if suspect = &e.Cells[blamed]; !passed {
			w.agenda.Broke(*suspect)
		}
	}
	w.agenda.Add(0, again...)
	return w.explain(ctx, worker, v, chainName(e.Cells), suspect)
}

// stand executes the chain of an errand, without the cells that are no longer worth it, or that
// another job has taken over. Struck is as of [search.Links.Struck]; taken are the cells that were played.
func (w *walk) stand(ctx context.Context, worker int, e *search.Errand) (v visit, struck []int, taken map[int]bool, err error) {
	r, links := w.run, search.Chain(e.Cells)
	var of *properties.Baseline
	r.findings.lock(func() { of = links.Baseline(r.baselines[workloadOf(e.Cells[0].Scenario)]) })
	r.baseOn(links.Scenario, of)
	taken = map[int]bool{}
	v, err = r.execute(ctx, worker, links.Scenario, trial.Manner{Wanted: func(segment int) bool {
		// An order in peace goes with the cell before it, but for the last. A trial that is repeated asks again.
		i, _ := lastCell(links.Cells, segment)
		if _, asked := taken[i]; !asked {
			taken[i] = w.agenda.Claim(e, i) && w.worth(e.Cells[i])
		}
		return taken[i] || segment == len(links.Cells)-1
	}})
	r.baseOn(v.scenario, of)
	return v, links.Struck(v.scenario), taken, err
}

// explain visits the cell alone that a chain points to. A violation that was seen is not let go: where no
// trial has shown it by then, it is told with the chain. So is a target that is not what it must be, and a
// doubt that the budget leaves no time to clear.
func (w *walk) explain(ctx context.Context, worker int, chain visit, name string, suspect *search.Cell) (err error) {
	r := w.run
	if chain.violates() { // the next trial takes the logs away
		var lost error
		if chain.logs, lost = r.session.keepLogs(chain.logs); lost != nil {
			r.options.Log.Warn("the logs of a violation are lost", "error", lost)
		}
	}
	news := chain.misbehaved || chain.judgement.Verdict == properties.UnknownResult && r.budget.spent()
	if suspect != nil && w.worth(*suspect) {
		_, err = w.alone(ctx, worker, *suspect)
	}
	r.findings.lock(func() {
		for _, p := range chain.judgement.Results {
			news = news || len(p.Violations) > 0 && r.findings.verdict[p.Property] != properties.Fail
		}
	})
	if news {
		err = cmp.Or(err, r.take(ctx, worker, chain, name))
	}
	return cmp.Or(err, r.stop())
}

// violates reports whether the trial violates any property, also one that the
// target does not claim.
func (v visit) violates() bool { return violatesAny(v.judgement) }

func violatesAny(j properties.Judgement) bool {
	return slices.ContainsFunc(j.Results, func(p properties.Result) bool { return len(p.Violations) > 0 })
}

// blamed is the cell that broke a chain: the one whose order is in a violation,
// or whose segment did not come to its end. Cells tells which cell each segment
// visits.
func (v visit) blamed(cells []int) (int, bool) {
	for _, p := range v.judgement.Results {
		for _, violation := range p.Violations {
			for i, s := range v.scenario.Segments {
				if slices.ContainsFunc(s.Workload, func(step scenario.Step) bool { return step.Has(violation.Order) }) {
					return lastCell(cells, i)
				}
			}
		}
	}
	if v.trouble != nil || v.segments > len(cells) {
		return 0, false
	}
	// The first segment of the trial has no cell.
	return lastCell(cells, v.segments-1)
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
func chainName(cells []search.Cell) string { return cells[0].Run + ", in a chain" }
