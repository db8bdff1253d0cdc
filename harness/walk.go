package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// walk visits the cells of a sweep, and those of the second faults that they show.
type walk struct {
	run     *run
	agenda  *plan.Agenda
	seconds *seconds
	// doubts are those of chains, by the cells whose own trials are to clear them.
	doubts  sync.Map
	counted sync.Map // the cells that the progress has
	// sweep counts the first and recovery the second, under the run's lock.
	sweep, recovery Progress
}

func (r *run) newWalk(cells []plan.Cell, seconds *seconds) *walk {
	return &walk{
		run: r, agenda: plan.NewAgenda(cells, r.options.Chain), seconds: seconds,
		sweep: Progress{Phase: "sweep", Total: len(cells)}, recovery: Progress{Phase: "recovery"},
	}
}

// visit does the errands on all jobs. Which errand is next is settled when a job is there for it.
func (w *walk) visit(ctx context.Context) error {
	w.run.walking = true
	defer w.end()
	turns := func(yield func(struct{}) bool) {
		for work, done := w.agenda.Outlook(); !done; work, done = w.agenda.Outlook() {
			if !work {
				time.Sleep(lookEvery)
			} else if !yield(struct{}{}) {
				return
			}
		}
	}
	return each(ctx, w.run, turns, func(ctx context.Context, worker int, _ struct{}) error {
		for e := w.agenda.Next(); e != nil; e = w.agenda.Next() {
			if tried, err := w.errand(ctx, worker, e); tried {
				return err
			}
		}
		return nil
	})
}

// end tells the doubts that the budget left no time to clear.
func (w *walk) end() {
	w.run.walking = false
	for _, why := range w.doubts.Range {
		if w.run.budget.spent() {
			w.run.findings.Doubt(why.(string))
		}
	}
}

// errand does one, if it is still worth a trial.
func (w *walk) errand(ctx context.Context, worker int, e *plan.Errand) (tried bool, err error) {
	defer w.agenda.Close(e)
	switch {
	case !w.worth(e.Cells[0]):
		w.agenda.Add(0, e.Cells[1:]...)
		return false, nil
	case len(e.Cells) > 1:
		err = w.chain(ctx, worker, e)
	default:
		_, err = w.alone(ctx, worker, e.Cells[0])
	}
	if errors.Is(err, trial.ErrGivenUp) {
		err = nil // its cells stay untried
	}
	return true, err
}

// worth reports whether a cell is still to be visited, and else records why it is not.
func (w *walk) worth(c plan.Cell) bool {
	switch r := w.run; {
	case r.budget.spent() && slices.Contains(r.glanced, c.String()):
		w.tell(c, report.Exercised, "", nil)
	case r.budget.spent():
		// No progress: nothing is done about it.
		r.lock(func() { r.coverage.set(c, report.NotTried, report.ReasonBudget) })
	case r.options.StopAtFirst && r.findings.Ending():
		// The run ends as soon as that violation is shrunk.
	case r.findings.Convicted(c.Scenario):
		w.tell(c, report.NotApplicable, plan.ReasonConvicted, nil)
	default:
		return true
	}
	return false
}

// tell records what became of a cell.
func (w *walk) tell(c plan.Cell, s report.Status, reason string, also func()) {
	r := w.run
	w.doubts.Delete(c.String())
	r.lock(func() {
		r.coverage.set(c, s, reason)
		if also != nil {
			also()
		}
	})
	w.count(c)
}

// count has a cell count as done, once: in a chain when its turn comes, though the chain's verdict comes later.
func (w *walk) count(c plan.Cell) {
	if _, counted := w.counted.LoadOrStore(c.String(), true); counted {
		return
	}
	w.run.lock(func() {
		p := &w.sweep
		if c.Second {
			p = &w.recovery
		}
		if p.Done++; w.sweep.Done < w.sweep.Total {
			p = &w.sweep
		}
		w.run.progress(p.Phase, p.Done, p.Total)
	})
}

// addSeconds puts cells of second faults on the agenda, behind so many others. The run is locked.
func (w *walk) addSeconds(behind int, cells []plan.Cell) {
	cells = plan.Alone(cells...)
	for i := range cells {
		cells[i].Second = true
	}
	w.recovery.Total += len(cells)
	w.agenda.Add(behind, cells...)
}

// learn plans the second faults that the trial of a first one shows. The run is locked.
func (w *walk) learn(c plan.Cell, v triage.Visit) {
	if c.Second {
		return
	}
	known := len(w.seconds.cells)
	w.seconds.after(c, v)
	for _, second := range w.seconds.cells[known:] {
		w.run.coverage.plan(second)
	}
	w.addSeconds(2*beforeSlow, w.seconds.cells[known:])
}

// alone visits a cell in a trial of its own.
func (w *walk) alone(ctx context.Context, worker int, c plan.Cell) (triage.Visit, error) {
	r := w.run
	v, err := r.tryUntilFired(ctx, worker, c)
	if err != nil {
		return v, fmt.Errorf("%s: %w", c, err)
	}
	if v.Trouble != nil {
		w.tell(c, report.NotReached, v.WhyUnfired(), r.findings.Undecided)
		return v, nil
	}
	if c.Second && !(v.Fired() && v.Released()) && v.Judgement.Verdict != properties.Fail {
		w.tell(c, report.NotApplicable, plan.ReasonRecovery, nil)
		return v, nil
	}
	if !v.Fired() && v.Judgement.Verdict != properties.Fail {
		chance := plan.Elsewhere(v.History, c.Fault)
		if !chance {
			if chance, err = r.byChance(ctx, worker, c); err != nil {
				return v, err
			}
		}
		if chance {
			w.tell(c, report.NotApplicable, plan.ReasonSchedule, nil)
			return v, nil
		}
	}
	if err := r.inquire(worker).Take(ctx, v, c.Run); err != nil {
		return v, err
	}
	s, reason := statusOf(v)
	w.tell(c, s, reason, func() { w.learn(c, v) })
	if !c.Second || c.Fault.Later == 0 { // else its kills would pile up
		w.strikeHazard(plan.Recording{Run: plan.Run{Name: c.Run, Scenario: c.Scenario}, History: v.History}, v.Judgement)
	}
	return v, r.stop()
}
