package sweep

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// chainResult is the outcome of a chain. It identifies each cell by the cell's index in the work item.
type chainResult struct {
	triage.Trial
	// cellIndexBySegment holds, for each executed segment, the index of the cell of which a fault fired, or -1.
	cellIndexBySegment []int
	// cellsWithAllFaults lists the cells of which every fault fired.
	cellsWithAllFaults []int
	// wasCellExecuted is true for the index of each cell that the chain executed.
	wasCellExecuted map[int]bool
	// hasLeader is true if the chain began with the first cell's own scenario.
	hasLeader bool
}

// blamedCell is [BlamedCell] for a chain that may have a leader.
func (c chainResult) blamedCell() (cell int, found bool) {
	if !c.hasLeader {
		return BlamedCell(c.Trial, c.cellIndexBySegment)
	}
	c.Scenario.Segments, c.DrainedSegmentCount = c.Scenario.All(), c.DrainedSegmentCount+1
	return BlamedCell(c.Trial, append([]int{0}, c.cellIndexBySegment...))
}

// trialOfLeader returns the beginning of a chain that has passed, as if its leader had had a trial of its own.
func (c chainResult) trialOfLeader() triage.Trial {
	if i := slices.IndexFunc(c.History, func(e properties.Event) bool { return e.Kind == properties.KindSegment }); i > 0 {
		c.History = history.Before(c.History, i+1)
	}
	c.Scenario.Segments = nil
	return c.Trial
}

// runChain injects the faults of several cells into one running target, one after another. The cells count as
// tested only if the whole chain passes. A cell whose fault did not fire gets a separate trial. If the chain does
// not pass, the responsible cell also gets a separate trial, and the other cells go back to the queue.
func (s *scheduler) runChain(ctx context.Context, w Worker, item *workItem) error {
	chain, err := s.executeChain(ctx, w, item)
	unvisited := s.queue.takeUntestedCells(item)
	if err != nil {
		return fmt.Errorf("%s: %w", chainName(item.cells[0]), err)
	}
	if chain.hasLeader && len(chain.Scenario.Segments) == 0 && chain.Judgement.Verdict == properties.Fail && slices.Contains(chain.cellsWithAllFaults, 0) {
		// Nothing but the leader's own scenario has run, so another trial would show no more.
		s.queue.countChainFailure(item.cells[0])
		s.queue.insert(0, unvisited...)
		t, err := w.confirmOnRealClock(ctx, chain.Scenario, trial.Options{}, chain.Trial)
		if err != nil {
			return fmt.Errorf("%s: %w", item.cells[0], err)
		}
		return s.finishCell(ctx, w, item.cells[0], t)
	}
	w.newTriager().AnnounceEarly(chain.Trial)
	log := s.run.Options.Log
	// A chain that a warning has ended early has the verdict pass, but it has not checked that every role still works.
	passed := chain.Judgement.Verdict == properties.Pass && chain.AllFaultsFired() && len(unvisited) == 0
	blamed, hasBlamed := chain.blamedCell()
	if !passed && len(chain.wasCellExecuted) == 0 {
		// The chain ended at its first order, perhaps on a busy machine. One separate trial shows as much as one for
		// each cell would.
		blamed, hasBlamed, unvisited = 0, true, unvisited[1:]
	}
	if !passed {
		log.Debug("chain did not pass", "segments", chain.DrainedSegmentCount, "why", chain.WhyNotFired(), "reasons", chain.UnknownReasons())
	}
	var requeue, suspects []plan.Cell
	exercised := 0
	for i, c := range item.cells {
		switch {
		case !chain.wasCellExecuted[i] || hasBlamed && i == blamed:
		case !slices.Contains(chain.cellsWithAllFaults, i):
			log.Debug("a fault did not fire in a chain", "cell", c.String())
			requeue = append(requeue, plan.WithoutChains(c)...)
		case passed:
			exercised++
			s.setCellStatus(c, report.Exercised, "")
			if i == 0 && chain.hasLeader {
				s.queueSecondFaultsAfter(c, chain.trialOfLeader())
			}
		default:
			requeue = append(requeue, c)
		}
	}
	s.run.progress.countChainedCells(max(0, exercised-1))
	requeue = append(requeue, unvisited...)
	if hasBlamed {
		if suspects = item.cells[blamed : blamed+1]; !passed {
			s.queue.countChainFailure(suspects[0])
		}
	} else if !passed {
		requeue = plan.WithoutChains(requeue...)
		suspects = requeue
	}
	for _, c := range suspects {
		if chain.Judgement.Verdict == properties.UnknownResult {
			s.withLock(func() {
				s.unknownReasonByCell[c.String()] = chainName(c) + ": " + strings.Join(chain.UnknownReasons(), "; ")
			})
		}
	}
	s.countCellsAsOpen(slices.Concat(requeue, suspects))
	s.queue.insert(0, requeue...)

	s.run.keepLogsIfViolated(&chain.Trial)
	if hasBlamed && s.needsTrial(item.cells[blamed]) {
		err = s.runCell(ctx, w, item.cells[blamed])
	}
	// A violation is never dropped. If no single-cell trial has shown the same violation for the same fault, the
	// whole chain is reported. The whole chain is also reported if it ended with an error of the target.
	if chain.TargetMisbehaved || !s.run.Findings.HasSeenChainViolations(chain.Trial) {
		err = cmp.Or(err, w.Triage(ctx, chain.Trial, chainName(item.cells[0])))
	}
	return cmp.Or(err, s.run.errIfStopped())
}

// executeChain executes the cells of a work item in one trial. It skips the cells that no longer
// need a trial, and those that another worker has taken over.
func (s *scheduler) executeChain(ctx context.Context, w Worker, item *workItem) (chainResult, error) {
	chain, included := plan.NewChain(item.cells), map[int]bool{}
	baseline := s.run.Baselines.DeriveForChain(chain, item.cells[0])
	if chain.HasLeader {
		included[0] = true
		s.countCellAsDone(item.cells[0])
	}
	t, err := w.executeWithRetries(ctx, chain.Scenario, purposeChain, trial.Options{ShouldRunSegment: func(segment int) bool {
		// A fault-free segment is skipped if the cell before it is skipped. The chain's last segment is always
		// executed. A retry of the trial calls this function again, and must get the same answers.
		i, _ := lastCellUpToSegment(chain.CellIndexBySegment, segment)
		if _, asked := included[i]; !asked {
			if included[i] = s.queue.advanceToCell(item, i) && s.needsTrial(item.cells[i]); included[i] {
				s.countCellAsDone(item.cells[i])
			}
		}
		return included[i] || segment == len(chain.CellIndexBySegment)-1
	}})
	if len(t.Scenario.Segments) > 0 { // a leader's workload keeps the baseline of its recording
		s.run.Baselines.setBaseline(t.Scenario, baseline)
	}
	if chain.HasLeader {
		s.queue.advanceToCell(item, 0)
	}
	cellIndexBySegment, complete := chain.CellsOfSegments(t.Scenario)
	result := chainResult{t, cellIndexBySegment, complete, included, chain.HasLeader}
	result.dropCellsWithAnotherFault(item.cells)
	return result, err
}

// dropCellsWithAnotherFault treats such cells as if their fault had not fired, so that each gets a trial of its own.
func (c *chainResult) dropCellsWithAnotherFault(cells []plan.Cell) {
	lastFault := len(c.Scenario.Faults) - 1
	lastFaultByCell, view := map[int]int{0: lastFault}, history.NewView(c.History)
	for i, segment := range c.Scenario.Segments {
		lastFault += len(segment.Faults)
		lastFaultByCell[c.cellIndexBySegment[i]] = lastFault
	}
	c.cellsWithAllFaults = slices.DeleteFunc(c.cellsWithAllFaults, func(i int) bool { return whyFaultWasAnother(cells[i], view, lastFaultByCell[i]) != "" })
}

// keepLogsIfViolated copies the logs of a trial with a violation, because the job's next trial deletes them.
func (r *Run) keepLogsIfViolated(t *triage.Trial) {
	if len(triage.ViolatedProperties(t.Judgement)) == 0 {
		return
	}
	copied := filepath.Join(r.Servers.TempDir, "kept-"+rand.Text())
	if err := atomicfile.CopyFolder(copied, t.LogsDir); err != nil {
		copied = ""
		r.Options.Log.Warn("the logs of a violation are lost", "error", err)
	}
	t.LogsDir = copied
}

// BlamedCell returns the index of the cell that made a chain fail. That is the cell whose order appears in a
// violation, or whose segment did not finish. A violation of a claimed property goes before a warning. The argument
// cellOfSegment holds the cell index of each segment, or -1.
func BlamedCell(chain triage.Trial, cellOfSegment []int) (cell int, found bool) {
	var claimed, unclaimed []properties.Violation
	for _, p := range chain.Judgement.Results {
		if p.Claimed {
			claimed = append(claimed, p.Violations...)
		} else {
			unclaimed = append(unclaimed, p.Violations...)
		}
	}
	for _, violation := range slices.Concat(claimed, unclaimed) {
		if segment := triage.SegmentOf(chain.Scenario.Segments, violation.Order); segment >= 0 {
			return lastCellUpToSegment(cellOfSegment, segment)
		}
	}
	if chain.InfraErr != nil || chain.DrainedSegmentCount > len(cellOfSegment) {
		return 0, false
	}
	// chain.Segments also counts the workload before the first segment, which has no cell.
	return lastCellUpToSegment(cellOfSegment, chain.DrainedSegmentCount-1)
}

// lastCellUpToSegment returns the cell of the given segment. For a fault-free segment it returns the nearest earlier
// cell, because only an earlier fault can make that segment fail.
func lastCellUpToSegment(cellOfSegment []int, segment int) (cell int, found bool) {
	for i := min(segment, len(cellOfSegment)-1); i >= 0; i-- {
		if cellOfSegment[i] >= 0 {
			return cellOfSegment[i], true
		}
	}
	return 0, false
}

// chainName returns the name that messages use for the chain that contains the cell.
func chainName(c plan.Cell) string { return c.RecordedRun() + ", in a chain" }
