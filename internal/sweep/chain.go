package sweep

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// runChain injects the faults of several cells into one running target, one after another. A cell whose fault did not fire gets a
// separate trial. So does the cell that makes the chain fail, unless its bug is proven already. The cells in those parts of the chain
// that have passed count as tested, and the others go back to the queue.
func (s *scheduler) runChain(ctx context.Context, w Worker, item *workItem) error {
	chain, err := s.executeChain(ctx, w, item)
	unvisited := s.queue.takeUntestedCells(item)
	if err != nil {
		if ctx.Err() != nil && !s.run.HasStoppedAtViolation() {
			s.countInterruptedCells(chain, item.cells)
		}
		return fmt.Errorf("%s: %w", chainName(item.cells[0]), err)
	}
	s.pauseIfRunWillEnd(item, chain.Trial)
	if chain.HasUnprovenFailure { // cells that pass alone would not refute it
		s.run.Findings.AddUnknownReason(chainName(item.cells[0]) + ": " + chain.WhyUnknown())
	}
	if !chain.IsShortened {
		w.newTriager().AnnounceEarly(chain.Trial)
	}
	// A chain that a warning has ended early has the verdict pass, but it has not checked that every role still works.
	chain.hasPassed = chain.Judgement.Verdict == properties.Pass && chain.AllFaultsFired() && len(unvisited) == 0
	blamed := s.settleCellsOfChain(chain, item.cells, unvisited)
	s.run.keepLogsIfViolated(&chain.Trial)
	for n, i := range blamed {
		switch c := item.cells[i]; {
		case err != nil, s.settleIfProven(ctx, w, chain, i, c), !s.needsTrial(c):
		case n == 0:
			err = s.runBlamedCell(ctx, w, chain, i, c)
		default:
			s.queue.insert(0, plan.WithoutChains(c)...)
		}
	}
	return cmp.Or(err, w.triageChain(ctx, chain.Trial, chainName(item.cells[0])), s.run.errIfStopped())
}

// countInterruptedCells gives the report those cells that the progress has counted. An interrupted run cannot pass.
func (s *scheduler) countInterruptedCells(chain chainResult, cells []plan.Cell) {
	for _, i := range chain.cellsWithAllFaults {
		if s.progress.isDone(cells[i]) {
			s.setCellStatus(cells[i], report.Exercised, "the run ended before its chain was judged")
		}
	}
}

// settleIfProven gives a cell its status without another trial, if its violations in the chain have a cause that is proven already.
func (s *scheduler) settleIfProven(ctx context.Context, w Worker, chain chainResult, index int, c plan.Cell) bool {
	own := chain.withViolationsOf(index)
	// Only a trial of the cell's own can lead to the kills after a hazard.
	needsOwnTrial := triage.Violates(own.Judgement, properties.PositionNeverPassesDelivery)
	if needsOwnTrial || !slices.Contains(chain.cellsWithAllFaults, index) || !w.newTriager().AddIfProven(ctx, own, c.Scenario) {
		return false
	}
	status := report.Exercised
	if own.Judgement.Verdict == properties.Fail {
		status = report.Violated
	}
	s.setCellStatus(c, status, "")
	s.withLock(func() { s.run.coverage.cellByName[c.String()].Warning = triage.HasWarning(own.Judgement) })
	return true
}

// runBlamedCell executes a cell alone. That is also a replay of its violations in the chain.
func (s *scheduler) runBlamedCell(ctx context.Context, w Worker, chain chainResult, index int, c plan.Cell) error {
	if !chain.hasPassed {
		s.queue.countChainFailure(c)
	}
	purpose, blamed := gate.ForCell, chain.withViolationsOf(index)
	if w.needsProof(ctx, &blamed) {
		purpose = gate.ForNewBug
	} else if s.settleIfProven(ctx, w, chain, index, c) { // another worker has just proven it
		return nil
	}
	begin := time.Now()
	t, err := w.executeFor(ctx, c.Scenario, purpose, trial.Options{})
	if err != nil {
		return fmt.Errorf("%s: %w", c, err)
	}
	t.Replays = triage.Replay{Properties: triage.ViolatedProperties(blamed.Judgement), Took: time.Since(begin)}
	return s.finishCell(ctx, w, c, t)
}

// settleCellsOfChain gives each cell its status, or puts it back into the queue. The exceptions are the cells that are to blame for the
// chain's result, whose indexes it returns.
func (s *scheduler) settleCellsOfChain(chain chainResult, cells, unvisited []plan.Cell) (blamed []int) {
	if first := chain.blamedCell(s.run.judgeHistory); first != noCell {
		blamed = append(blamed, first)
	}
	passed := chain.cellsWithAllFaults
	if !chain.hasPassed {
		s.run.Options.Log.Debug("chain did not pass", "segments", chain.DrainedSegmentCount, "why", chain.WhyNotFired(), "reasons", chain.UnknownReasons())
		var failed []int
		passed, failed = chain.sortCells(s.run.judgeHistory, s.run.Findings.HasSeen)
		blamed = append(blamed, slices.DeleteFunc(failed, func(i int) bool { return slices.Contains(blamed, i) })...)
	}
	if !chain.hasPassed && len(chain.wasCellExecuted) == 0 {
		// The chain ended at its first order, perhaps on a busy machine. One separate trial shows as much as one for
		// each cell would.
		blamed, unvisited = []int{0}, unvisited[1:]
	}
	requeue := append(s.creditCells(chain, cells, passed, blamed), unvisited...)
	var inDoubt []plan.Cell
	for _, i := range blamed {
		inDoubt = append(inDoubt, cells[i])
	}
	if len(blamed) == 0 && !chain.hasPassed {
		requeue = plan.WithoutChains(requeue...)
		inDoubt = requeue
	}
	if chain.Judgement.Verdict == properties.UnknownResult {
		s.withLock(func() {
			for _, c := range inDoubt {
				s.unknownReasonByCell[c.String()] = chainName(c) + ": " + strings.Join(chain.UnknownReasons(), "; ")
			}
		})
	}
	s.progress.countAsOpen(slices.Concat(requeue, inDoubt))
	s.queue.insert(0, requeue...)
	return blamed
}

// creditCells marks the passed cells as exercised. It returns the executed cells that need another trial.
func (s *scheduler) creditCells(chain chainResult, cells []plan.Cell, passed, blamed []int) (requeue []plan.Cell) {
	exercised := 0
	for i, c := range cells {
		switch {
		case !chain.wasCellExecuted[i] || slices.Contains(blamed, i):
		case !slices.Contains(chain.cellsWithAllFaults, i):
			s.run.Options.Log.Debug("a fault did not fire in a chain", "cell", c.String())
			requeue = append(requeue, plan.WithoutChains(c)...)
		case slices.Contains(passed, i):
			exercised++
			s.setCellStatus(c, report.Exercised, "")
		default:
			requeue = append(requeue, c)
		}
	}
	s.run.progress.countChainedCells(max(0, exercised-1))
	return requeue
}

// triageChain makes sure that no violation is dropped. It reports the whole chain if no trial of a single cell has shown the same
// violation for the same fault, or if an error of the target has ended the chain.
func (w Worker) triageChain(ctx context.Context, chain triage.Trial, name string) (err error) {
	if !chain.TargetMisbehaved && w.run.Findings.HasSeenChainViolations(chain) {
		return nil
	}
	if chain.IsShortened { // the gate has taken it for a well-known bug, which it has turned out not to be
		shortened := gate.Trial{Trial: chain, Options: trial.Options{IsRecheck: true}}
		if chain, err = w.executeFor(ctx, chain.Scenario, gate.ForAnyVerdict, trial.Options{}, shortened); err != nil {
			return err
		}
	}
	return w.Triage(ctx, chain, name)
}

// executeChain executes the cells of a work item in one trial. It skips the cells that no longer
// need a trial, and those that another worker has taken over.
func (s *scheduler) executeChain(ctx context.Context, w Worker, item *workItem) (chainResult, error) {
	chain, included := plan.NewChain(item.cells), map[int]bool{}
	baseline := s.run.Baselines.DeriveForChain(chain, item.cells[0])
	var begun []int // the cell of each segment that has begun, or noCell
	t, err := w.executeFor(ctx, chain.Scenario, gate.ForChain, trial.Options{ShouldRunSegment: func(segment int) bool {
		// A fault-free segment is skipped if the cell before it is skipped. The chain's last segment is always
		// executed. A retry of the trial calls this function again, and must get the same answers.
		i, _ := lastCellUpToSegment(chain.CellIndexBySegment, segment)
		if _, asked := included[i]; !asked {
			included[i] = s.queue.advanceToCell(item, i) && s.needsTrial(item.cells[i])
		}
		// A cell will keep its result once the segment after it has drained too, whatever the rest of the chain shows.
		if n := len(begun); n >= 2 && begun[n-2] != noCell {
			s.progress.countAsDone(item.cells[begun[n-2]])
		}
		if included[i] {
			begun = append(begun, chain.CellIndexBySegment[segment])
		}
		return included[i] || segment == len(chain.CellIndexBySegment)-1
	}})
	if len(t.Scenario.Segments) > 0 {
		s.run.Baselines.setBaseline(t.Scenario, baseline)
	}
	cellIndexBySegment, complete := chain.CellsOfSegments(t.Scenario)
	result := chainResult{Trial: t, cellIndexBySegment: cellIndexBySegment, cellsWithAllFaults: complete, wasCellExecuted: included}
	result.dropCellsWithAnotherFault(item.cells)
	return result, err
}

// keepLogsIfViolated copies the logs of a trial with a violation, because the job's next trial deletes them.
func (r *Run) keepLogsIfViolated(t *triage.Trial) {
	if t.LogsDir == "" || len(triage.ViolatedProperties(t.Judgement)) == 0 {
		return
	}
	copied := filepath.Join(r.Servers.TempDir, "kept-"+rand.Text())
	if err := atomicfile.CopyFolder(copied, t.LogsDir); err != nil {
		copied = ""
		r.Options.Log.Warn("the logs of a violation are lost", "error", err)
	}
	t.LogsDir = copied
}

// chainName returns the name that messages use for the chain that contains the cell.
func chainName(c plan.Cell) string { return c.RecordedRun() + ", in a chain" }
