package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// scheduler gives the cells of a queue to the workers, and stores the status of each cell. When a trial shows
// where a second fault can be injected, the scheduler adds that fault to the queue.
type scheduler struct {
	run   *Run
	queue *queue

	mu      sync.Mutex // also protects Run.coverage and Run.hazardCount
	seconds *SecondFaults
	// unknownReasonByCell explains why a chain had an unknown verdict. A cell has an entry until a separate trial
	// gives the cell a final status.
	unknownChains map[string]string
	counted       map[string]bool // true for each cell that is already counted as done
	// First faults and second faults have separate progress counters.
	firstProgress, secondProgress Progress
}

func newScheduler(r *Run, phase string, cells []plan.Cell, seconds *SecondFaults) *scheduler {
	return &scheduler{
		run: r, queue: newQueue(cells, r.Options.Chain), seconds: seconds, unknownChains: map[string]string{}, counted: map[string]bool{},
		firstProgress: Progress{Phase: phase, Total: len(cells)}, secondProgress: Progress{Phase: "recovery"},
	}
}

// runAll executes all cells of the queue, using all jobs. The next work item is chosen only when a job is free.
func (s *scheduler) visitAll(ctx context.Context) error {
	r := s.run
	awaitWork := func(int) bool {
		for ; ; time.Sleep(pollInterval) {
			if hasWork, done := s.queue.state(); hasWork || done {
				return !done
			}
		}
	}
	err := parallel.While(ctx, r.Pool, awaitWork, func(ctx context.Context, worker, _ int) error {
		for item := s.queue.next(); item != nil; item = s.queue.next() {
			if executed, err := s.visitItem(ctx, Worker{r, worker, r.ShouldGiveUp}, item); executed {
				return err
			}
		}
		return nil
	})
	for _, why := range s.unknownChains {
		if r.Budget.spent() { // no time was left to retest the cell in a separate trial
			r.Findings.AddUnknownReason(why)
		}
	}
	return err
}

// runItem executes a work item, unless the item's first cell no longer needs a trial.
func (s *scheduler) visitItem(ctx context.Context, w Worker, item *workItem) (executed bool, err error) {
	defer s.queue.finish(item)
	switch {
	case !s.needsTrial(item.cells[0]):
		s.queue.insert(0, item.cells[1:]...)
		return false, nil
	case len(item.cells) > 1:
		err = s.visitChain(ctx, w, item)
	default:
		err = s.visitCell(ctx, w, item.cells[0])
	}
	if errors.Is(err, trial.ErrGivenUp) {
		err = nil // the item's cells keep the status "not tried"
	}
	return true, err
}

// needsTrial reports whether a cell must still be executed. If the cell is skipped, needsTrial stores the reason
// in the crash matrix.
func (s *scheduler) needsTrial(c plan.Cell) bool {
	r := s.run
	confirmed, _ := r.Findings.FirstConfirmed()
	switch {
	case r.Budget.spent() && slices.Contains(r.PassedFirstLook, c.String()):
		s.setStatus(c, report.Exercised, "")
	case r.Budget.spent():
		// The cell does not count as progress.
		s.withLock(func() { r.coverage.set(c, report.NotTried, report.ReasonBudget) })
	case r.Options.StopAtFirst && confirmed:
		// Skip the cell: the run ends as soon as the confirmed violation is shrunk.
	case r.Findings.AlreadyFailsAt(c.Scenario):
		s.setStatus(c, report.NotApplicable, plan.ReasonAlreadyFailed)
	default:
		return true
	}
	return false
}

// visitCell executes a cell in a trial of its own, and passes the trial to triage.
func (s *scheduler) visitCell(ctx context.Context, w Worker, c plan.Cell) error {
	r := s.run
	t, err := w.ExecuteCell(ctx, c)
	switch failed := t.Judgement.Verdict == properties.Fail; {
	case err != nil:
		return fmt.Errorf("%s: %w", c, err)
	case t.InfraErr != nil:
		r.Findings.CountUnknownTrial()
		s.setStatus(c, report.NotReached, t.WhyNotFired())
		return nil
	case !failed && c.IsSecondFault && !(t.AllFired() && t.HoldsReleased()):
		s.setStatus(c, report.NotApplicable, plan.ReasonRecovery)
		return nil
	case !failed && !t.AllFired():
		dependsOnTiming := plan.OtherReplicaHadExchange(t.History, c.Fault)
		if !dependsOnTiming {
			if dependsOnTiming, err = r.Recorder.DependsOnTiming(ctx, w, c); err != nil {
				return err
			}
		}
		if dependsOnTiming {
			s.setStatus(c, report.NotApplicable, plan.ReasonSchedule)
			return nil
		}
	}
	if err := w.Triage(ctx, t, c.Run); err != nil {
		return err
	}
	if !c.IsSecondFault {
		s.withLock(func() { s.queueSecondFaults(2*plan.CellsBeforeSlow, s.seconds.After(c, t)) })
	}
	status, reason := statusOf(t)
	s.setStatus(c, status, reason)
	if !c.IsSecondFault || c.Fault.Later == 0 { // skip a delayed second fault, or one scenario would get more and more kills
		s.queueHazard(recordingOf(c, t), t.Judgement)
	}
	return r.errIfStopped()
}

// statusOf returns the status of a trial's cell, with a reason if the status alone says too little.
func statusOf(t triage.Trial) (report.Status, string) {
	switch {
	case !t.AllFired():
		return report.NotReached, t.WhyNotFired()
	case t.Judgement.Verdict == properties.Fail:
		return report.Violated, ""
	case t.Judgement.Verdict == properties.UnknownResult:
		return report.Exercised, t.WhyUnknown()
	}
	return report.Exercised, ""
}

// setStatus stores the final status of a cell.
func (s *scheduler) setStatus(c plan.Cell, status report.Status, reason string) {
	s.withLock(func() {
		delete(s.unknownChains, c.String())
		s.run.coverage.set(c, status, reason)
	})
	s.countDone(c)
}

// countDone counts a cell as done, at most once. A cell in a chain counts as soon as its segment starts, before
// the chain has a verdict.
func (s *scheduler) countDone(c plan.Cell) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counted[c.String()] {
		return
	}
	s.counted[c.String()] = true
	p := &s.firstProgress
	if c.IsSecondFault {
		p = &s.secondProgress
	}
	if p.Done++; s.firstProgress.Done < s.firstProgress.Total {
		p = &s.firstProgress
	}
	s.run.ReportProgress(p.Phase, p.Done, p.Total)
}

func (s *scheduler) withLock(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}
