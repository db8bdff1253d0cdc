package sweep

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// scheduler gives the cells of a queue to the workers, and stores the status of each cell. When a trial shows
// where a second fault can be injected, the scheduler adds that fault to the queue.
type scheduler struct {
	run   *Run
	queue *queue

	mu           sync.Mutex // also protects Run.coverage, Run.runPlans and Run.hazardCount
	secondFaults *SecondFaults
	progress     *cellProgress
	// hasFollowedRecordedHazard is true once a hazard in a fault-free run has added cells.
	hasFollowedRecordedHazard atomic.Bool
}

func newScheduler(r *Run, phase string, cells []plan.Cell, seconds *SecondFaults) *scheduler {
	s := &scheduler{run: r, queue: newQueue(cells), secondFaults: seconds}
	s.progress = newCellProgress(phase, r.progress, s.queue)
	s.progress.add(cells)
	return s
}

// runAll executes all cells of the queue, using all jobs. The next work item is chosen only when a job is free.
func (s *scheduler) runAll(ctx context.Context) error {
	r := s.run
	s.progress.update(func() {})
	awaitWork := func(int) bool { return s.queue.awaitWork() }
	err := parallel.While(ctx, r.Pool, awaitWork, func(ctx context.Context, worker, _ int) error {
		w := Worker{run: r, jobIndex: worker, shouldGiveUp: r.ShouldGiveUp, proofs: &r.proofs}
		for item := s.queue.nextItem(); item != nil; item = s.queue.nextItem() {
			if executed, err := s.runItem(ctx, w, item); executed {
				return err
			}
		}
		return nil
	})
	r.places.awaitEarlySearches(err != nil)
	return err
}

// runItem executes a work item, unless its cell no longer needs a trial.
func (s *scheduler) runItem(ctx context.Context, w Worker, item *workItem) (executed bool, err error) {
	defer s.queue.finishItem(item)
	defer s.run.proofs.end(w.jobIndex)
	defer s.run.noteUnprovenSuspects(ctx, w.jobIndex)
	switch {
	case item.faultFreeRun != nil:
		err = s.recordAndQueueCells(ctx, w.jobIndex, item)
	case !s.needsTrial(item.cell):
		return false, nil
	default:
		err = s.runCell(ctx, w, item)
	}
	return true, errUnlessGivenUp(err) // the cells of a trial that was given up keep the status "not tried"
}

// needsTrial reports whether a cell must still be executed. If the cell is skipped, needsTrial stores the reason
// in the crash matrix.
func (s *scheduler) needsTrial(c plan.Cell) bool {
	r := s.run
	confirmed, _ := r.Findings.FirstConfirmedStatus()
	switch {
	case r.Budget.isUsedUp():
		// The cell does not count as progress.
		s.withLock(func() { r.coverage.setCellStatus(c, report.NotTried, report.ReasonBudget) })
	case r.Options.StopAtFirst && confirmed:
		// Skip the cell: the run ends as soon as the confirmed violation is shrunk.
	case r.cannotAfford(c):
		s.setCellStatus(c, report.NotApplicable, report.ReasonNoLongOutage)
	case r.Findings.HasViolationForSameFaults(c.Scenario):
		s.setCellStatus(c, report.NotApplicable, plan.ReasonAlreadyFailed)
	case r.wouldRepeatDualWrite(c):
		s.setCellStatus(c, report.NotApplicable, plan.ReasonNoOutbox)
	case c.FollowsClaim && r.Findings.HasProven(c.Scenario.Route, report.IsPlainEarlyMark):
		s.setCellStatus(c, report.NotApplicable, plan.ReasonMarkedEarly)
	default:
		return true
	}
	return false
}

// runCell executes the item's cell, and passes the trial to triage.
func (s *scheduler) runCell(ctx context.Context, w Worker, item *workItem) error {
	t, err := w.ExecuteCell(ctx, item.cell)
	if err != nil {
		return fmt.Errorf("%s: %w", item.cell, err)
	}
	s.pauseIfRunWillEnd(item, t)
	return s.finishCell(ctx, w, item.cell, t)
}

// pauseIfRunWillEnd leaves the processors to the replay of a violation that will probably end the run.
func (s *scheduler) pauseIfRunWillEnd(item *workItem, t triage.Trial) {
	if s.run.Options.StopAtFirst && t.Judgement.Verdict == properties.Fail {
		s.queue.pauseFor(item)
	}
}

// finishCell gives a cell the status that its own trial has shown, and passes the trial to triage.
func (s *scheduler) finishCell(ctx context.Context, w Worker, c plan.Cell, t triage.Trial) (err error) {
	r := s.run
	switch failed := t.Judgement.Verdict == properties.Fail; {
	case t.InfraErr != nil:
		r.Findings.CountUnknownTrial()
		s.setCellStatus(c, report.NotReached, t.WhyNotFired())
		return nil
	case !failed && t.WhyFaultIsImpossible() != "":
		s.setCellStatus(c, report.NotApplicable, t.WhyFaultIsImpossible())
		return nil
	case t.HasLeakedFault(): // neither the timing nor another recovery excuses that
	case t.Judgement.Verdict == properties.Pass && t.HasMissedDrop(c.Fault):
		s.setCellStatus(c, report.NotApplicable, plan.ReasonDependsOnTiming)
		return nil
	case !failed && c.IsSecondFault && !(t.AllFaultsFired() && t.AllHoldsEndedAsPlanned()):
		s.setCellStatus(c, report.NotApplicable, plan.ReasonDifferentRecovery)
		return nil
	case !failed && !t.AllFaultsFired():
		dependsOnTiming := c.MayNotRecur || plan.OtherReplicaHadExchange(t.History, c.Fault) || s.moveToLastRead(c, t)
		if !dependsOnTiming {
			if dependsOnTiming, err = r.Recorder.CellDependsOnTiming(ctx, w, c); err != nil {
				return err
			}
		}
		if dependsOnTiming {
			s.setCellStatus(c, report.NotApplicable, plan.ReasonDependsOnTiming)
			return nil
		}
	}
	// The triage may take minutes, and may be interrupted. So the cell gets its status first, and a hazard goes to the
	// other workers first.
	status, reason := cellStatusOf(t)
	if status == report.Exercised {
		if why := whyFaultWasAnother(c, history.NewView(t.History), len(t.Scenario.AllFaults())-1); why != "" {
			status, reason = report.NotApplicable, why
		}
	}
	if reason == plan.ReasonHitBackground {
		r.notes.add(properties.Note{Text: "Some cells were not exercised, because their fault hit traffic that belongs to no order. " + report.CoverageFile + " lists them."})
	}
	s.setCellStatus(c, status, reason)
	s.withLock(func() {
		r.coverage.cellByName[c.String()].Warning = status != report.NotApplicable && triage.HasWarning(t.Judgement)
	})
	if !c.FollowsHazard { // otherwise one scenario would get more and more kills
		s.queueKillsIfHazard(recordingOf(c, t), t.Judgement)
	}
	if err := w.Triage(ctx, t, c.RunName); err != nil {
		return err
	}
	s.queueSecondFaultsAfter(c, t)
	return r.errIfStopped()
}

// moveToLastRead reports whether the cell's read has come less often than planned. The last such read then gets the fault.
func (s *scheduler) moveToLastRead(c plan.Cell, t triage.Trial) bool {
	f, cameLessOften := plan.LastReadInstead(t.History, c.Fault)
	if other, ok := c.WithFault(f); cameLessOften && ok {
		s.withLock(func() {
			if planned := s.run.coverage.cellByName[other.String()]; planned == nil {
				s.queueSecondFaults(0, []plan.Cell{other})
			}
		})
	}
	return cameLessOften
}

// whyFaultWasAnother returns a reason if the cell's fault, which has this index, has fired and was not the planned one.
func whyFaultWasAnother(c plan.Cell, v *history.View, faultIndex int) string {
	if c.Fault.Lasts == faults.TheRetries && history.DurationOfFault(v.Events, faultIndex) < faults.MaxOutageForRetries {
		return report.ReasonNoLongOutage
	}
	if !c.ServesOrder {
		return ""
	}
	if hit := v.ExchangeHitBy(faultIndex); hit != nil && v.ServesNoOrder(hit) {
		return plan.ReasonHitBackground
	}
	return ""
}

// cellStatusOf returns the status of a trial's cell. It also returns a reason if the status needs an explanation.
func cellStatusOf(t triage.Trial) (report.Status, string) {
	switch {
	case !t.AllFaultsFired():
		return report.NotReached, t.WhyNotFired()
	case t.Judgement.Verdict == properties.Fail:
		return report.Violated, ""
	case t.Judgement.Verdict == properties.UnknownResult:
		return report.Exercised, t.WhyUnknown()
	case t.IsShortened && triage.Violates(t.Judgement, properties.SurvivesSilentConnections):
		// The harness has restarted the role early, so the trial does not show what a long timeout would have done.
		return report.NotApplicable, plan.ReasonAlreadyStalled
	}
	return report.Exercised, ""
}

// setCellStatus stores the final status of a cell.
func (s *scheduler) setCellStatus(c plan.Cell, status report.Status, reason string) {
	s.withLock(func() { s.run.coverage.setCellStatus(c, status, reason) })
	if status == report.NotApplicable {
		s.progress.remove(c)
	} else {
		s.progress.countAsDone(c)
	}
}

func (s *scheduler) withLock(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// cannotAfford reports whether the cell is the long outage, and the clock is real.
func (r *Run) cannotAfford(c plan.Cell) bool {
	return c.Fault.Lasts == faults.TheRetries && r.Servers.Clock != nil && r.Servers.Clock.WhyReal() != ""
}
