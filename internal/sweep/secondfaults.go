package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// These constants choose which second faults a sweep injects. Package harness documents them.
const (
	DepthLikely = 0
	DepthSingle = 1
	DepthPairs  = 2
)

const (
	// MaxSecondFaults is how many second faults are tried after one first fault.
	MaxSecondFaults = 16
	// maxHazards is the maximum number of hazards that get extra cells in one run (see [scheduler.queueKillsIfHazard]). A
	// relay with this problem shows it in most trials, so a few are enough.
	maxHazards = 3
)

// SecondFaults plans the faults that are injected while the target recovers from a first fault. They are planned
// during the sweep, because the exchanges of a recovery are known only after the first fault's trial. The zero
// value plans no faults.
type SecondFaults struct {
	// selectFirstFaults returns the cells after whose fault second faults are injected. It is nil if there are none.
	selectFirstFaults func([]plan.Cell) []plan.Cell
	isFirstFaultCell  map[string]bool // true for each cell that selectFirstFaults has returned
	// isRecoveryPlanned has the [plan.DescribeRecovery] of the trials of those cells.
	isRecoveryPlanned map[string]bool
	// planRecovery returns the second faults for the trial of such a cell.
	planRecovery func(plan.Recording) []plan.Cell
	// Each of the two races is tested once.
	hasListenRace, hasDuplicateRace bool
	// isConsumerConcurrent is true once a recording has shown a consumer that works on several messages at once.
	// Until then, concurrentDuplicateRace keeps the cell that only such a consumer needs.
	isConsumerConcurrent    bool
	concurrentDuplicateRace []plan.Cell
}

// NewSecondFaults chooses the cells whose fault is followed by second faults. The choice depends on Options.Depth and
// Options.Quick.
func (r *Run) NewSecondFaults(cells []plan.Cell) *SecondFaults {
	s := newSecondFaults(r.Options)
	for _, rec := range r.Recorder.passedRecordings() {
		s.addRun(rec, cells)
	}
	return s
}

// newSecondFaults returns a planner that knows no recording yet.
func newSecondFaults(o Options) *SecondFaults {
	s := &SecondFaults{isFirstFaultCell: map[string]bool{}, isRecoveryPlanned: map[string]bool{}}
	everyKind := func(rec plan.Recording) []plan.Cell { return plan.RecoveryCells(rec, MaxSecondFaults) }
	switch {
	case o.Depth == DepthPairs:
		s.selectFirstFaults, s.planRecovery = plan.OneCellPerFirstFaultKind, everyKind
	case o.Depth == DepthSingle || o.PointFilter != "":
	case o.Quick:
		s.selectFirstFaults, s.planRecovery = plan.QuickFirstFaultCells, plan.QuickRecoveryCells
	default:
		s.selectFirstFaults, s.planRecovery = plan.DefaultFirstFaultCells, func(rec plan.Recording) []plan.Cell {
			if first := rec.Run.Scenario.Faults[0]; first.Do == faults.Kill {
				return plan.CellsRepeatingFirstKill(everyKind(rec), first)
			}
			return everyKind(rec)
		}
	}
	return s
}

// addRun chooses the first faults among the cells of one more recording. The argument cells has the cells of all
// recordings so far. addRun returns the second faults that have waited for what this recording shows.
func (s *SecondFaults) addRun(rec plan.Recording, cells []plan.Cell) (released []plan.Cell) {
	if s.selectFirstFaults == nil {
		return nil
	}
	ofRoutes := lists.Keep(cells, func(c plan.Cell) bool { return c.MayHaveOwnRepair })
	for _, c := range append(ofRoutes, s.selectFirstFaults(lists.Keep(cells, func(c plan.Cell) bool { return !plan.IsOperationRun(c.RecordedRun()) }))...) {
		if c.RunName == rec.Run.Name {
			s.isFirstFaultCell[c.String()] = true
		}
	}
	s.isConsumerConcurrent = s.isConsumerConcurrent || !plan.IsOperationRun(rec.Run.Name) && plan.ConsumerIsConcurrent(rec)
	if !s.isConsumerConcurrent || s.hasDuplicateRace {
		return nil
	}
	s.hasDuplicateRace = len(s.concurrentDuplicateRace) > 0
	return s.concurrentDuplicateRace
}

// GetsSecondFaults reports whether second faults are injected while the target recovers from the cell's fault.
func (s *SecondFaults) GetsSecondFaults(c plan.Cell) bool { return s.isFirstFaultCell[c.String()] }

// CellsAfter returns the cells of the second faults that can follow the given cell's fault. It returns none if the
// cell's trial did not pass, because a second fault would show nothing new. What the target does after a probe of the
// harness is no part of its recovery.
func (s *SecondFaults) CellsAfter(c plan.Cell, t triage.Trial) (cells []plan.Cell) {
	if len(s.isFirstFaultCell) == 0 || plan.IsOperationRun(c.RecordedRun()) || !t.AllFaultsFired() || t.Judgement.Verdict != properties.Pass {
		return nil
	}
	rec := recordingOf(c, t)
	rec.History = history.BeforeProbes(rec.History)
	if s.GetsSecondFaults(c) {
		recovery := plan.DescribeRecovery(rec)
		if !c.MayHaveOwnRepair || !s.isRecoveryPlanned[recovery] {
			cells = s.planRecovery(rec)
		}
		s.isRecoveryPlanned[recovery] = s.isRecoveryPlanned[recovery] || c.Fault.Do == faults.Cut
	}
	cells = append(cells, plan.AbandonedRowCells(rec)...)
	if !s.hasListenRace {
		race := plan.ListenRaceCells(rec)
		cells, s.hasListenRace = append(cells, race...), len(race) > 0
	}
	if !s.hasDuplicateRace {
		race := plan.DuplicateRaceCells(rec, s.isConsumerConcurrent)
		cells, s.hasDuplicateRace = append(cells, race...), len(race) > 0
		if len(s.concurrentDuplicateRace) == 0 {
			s.concurrentDuplicateRace = plan.DuplicateRaceCells(rec, true)
		}
	}
	return cells
}

// recordingOf returns the trial of a cell in the form that the planner reads.
func recordingOf(c plan.Cell, t triage.Trial) plan.Recording {
	return plan.Recording{Run: plan.Run{Name: c.RunName, Scenario: c.Scenario}, History: t.History}
}

// queueSecondFaultsAfter queues the second faults that the trial of a cell calls for.
func (s *scheduler) queueSecondFaultsAfter(c plan.Cell, t triage.Trial) {
	if !c.IsSecondFault {
		s.withLock(func() { s.queueSecondFaults(plan.LikeliestCells, s.secondFaults.CellsAfter(c, t)) })
	}
}

// queueSecondFaults adds cells of second faults to the crash matrix, and inserts them into the queue at the given
// position. The caller holds the lock.
func (s *scheduler) queueSecondFaults(position int, cells []plan.Cell) {
	cells = slices.Clone(cells)
	for i := range cells {
		cells[i].IsSecondFault = true
	}
	s.run.coverage.addPlannedCells(cells...)
	s.progress.add(cells)
	s.queue.insert(position, cells...)
}

// queueKillsIfHazard checks a trial for a hazard. A hazard means that a relay has advanced its replication slot past an
// event that is not published yet. A kill at that moment would lose the event, so this method puts such kills at
// the front of the queue. It reports whether it added any kills. Hazards are ignored once such a kill has lost an
// event. Any other loss may come from a different bug.
func (s *scheduler) queueKillsIfHazard(rec plan.Recording, j properties.Judgement) bool {
	r, o := s.run, s.run.Options
	hazard, found := triage.ViolationOf(j, properties.PositionNeverPassesDelivery, "")
	if !found || len(rec.Run.Scenario.Operations()) > 0 || o.Depth == DepthSingle || o.PointFilter != "" || o.Faults != nil && !slices.Contains(o.Faults, faults.Kill) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.hazardCount == maxHazards || r.Findings.HasTurnedHazardIntoLoss() {
		return false
	}
	var cells []plan.Cell
	for _, c := range plan.HazardCells(rec, r.Recorder.originOf(rec), hazard.EventID) {
		if r.coverage.cellByName[c.String()] == nil {
			r.coverage.addPlannedCells(c)
			cells = append(cells, c)
		}
	}
	r.hazardCount += min(1, len(cells))
	s.queueSecondFaults(0, cells)
	return len(cells) > 0
}
