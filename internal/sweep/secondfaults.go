package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// The depths of a sweep. Package harness documents them.
const (
	DepthLikely = 0
	DepthSingle = 1
	DepthPairs  = 2
)

const (
	// maxSecondFaults is how many second faults are tried after one first fault.
	maxSecondFaults = 16
	// maxHazards is how many hazards a run follows up. A relay that shows a hazard shows it in most trials.
	maxHazards = 3
)

// SecondFaults plans faults during the recovery from a first fault. Only the trial of the first
// fault shows which exchanges that recovery has. The zero value plans nothing.
type SecondFaults struct {
	firsts map[string]bool // the cells whose recovery gets second faults
	// allPairs is true if a kill is followed by every second fault, and not only by the same kill.
	allPairs bool
	// onceRules are dropped after the first trial for which they return cells.
	onceRules []func(plan.Recording) []plan.Cell
}

// NewSecondFaults chooses the cells whose recovery gets second faults, by the depth of the run.
func (r *Run) NewSecondFaults(cells []plan.Cell) *SecondFaults {
	inParallel := slices.ContainsFunc(r.Recorder.Recordings, plan.ConsumerIsConcurrent)
	twice := func(rec plan.Recording) []plan.Cell { return plan.DuplicateRaceCells(rec, inParallel) }
	s := &SecondFaults{firsts: map[string]bool{}, allPairs: r.Options.Depth == DepthPairs, onceRules: []func(plan.Recording) []plan.Cell{plan.ListenRaceCells, twice}}
	var firsts []plan.Cell
	if s.allPairs {
		firsts = plan.AllFirstFaults(cells)
	} else if r.Options.Depth == DepthLikely && r.Options.Points == "" {
		firsts = plan.DefaultFirstFaults(cells)
	}
	for _, c := range firsts {
		s.firsts[c.String()] = true
	}
	return s
}

// IsFirst reports whether the recovery of the cell gets second faults.
func (s *SecondFaults) IsFirst(c plan.Cell) bool { return s.firsts[c.String()] }

// After returns the second faults that the trial of a cell shows. A trial that did not pass has
// none, because a second fault would show nothing new.
func (s *SecondFaults) After(c plan.Cell, t triage.Trial) (cells []plan.Cell) {
	if len(s.firsts) == 0 || !t.AllFired() || t.Judgement.Verdict != properties.Pass {
		return nil
	}
	rec := recordingOf(c, t)
	if s.IsFirst(c) {
		if cells = plan.RecoveryCells(rec, maxSecondFaults); c.Fault.Do == faults.Kill && !s.allPairs {
			cells = plan.SameKillAgain(cells, c.Fault)
		}
	}
	s.onceRules = slices.DeleteFunc(s.onceRules, func(rule func(plan.Recording) []plan.Cell) bool {
		more := rule(rec)
		cells = append(cells, more...)
		return len(more) > 0
	})
	return cells
}

// unchainFirsts gives each first fault among the cells a trial of its own, and returns the cells.
func (s *SecondFaults) unchainFirsts(cells []plan.Cell) []plan.Cell {
	for i, c := range cells {
		if s.IsFirst(c) {
			cells[i].Segment = nil
		}
	}
	return cells
}

// recordingOf returns the trial of a cell in the form that the planner reads.
func recordingOf(c plan.Cell, t triage.Trial) plan.Recording {
	return plan.Recording{Run: plan.Run{Name: c.Run, Scenario: c.Scenario}, History: t.History}
}

// queueSecondFaults adds cells of second faults to the coverage, and to the queue at a position.
// The caller holds the lock.
func (s *scheduler) queueSecondFaults(position int, cells []plan.Cell) {
	cells = plan.WithoutChains(cells...)
	for i := range cells {
		cells[i].IsSecondFault = true
	}
	s.run.coverage.addPlanned(cells...)
	s.secondProgress.Total += len(cells)
	s.queue.insert(position, cells...)
}

// queueHazard follows up a hazard: a replication slot's position has passed an event that was not
// published yet. It puts the kills that would turn this into a loss at the front of the queue, and
// reports whether there are any. Once a loss is proven, hazards are ignored.
func (s *scheduler) queueHazard(rec plan.Recording, j properties.Judgement) bool {
	r, o := s.run, s.run.Options
	hazard, found := triage.ViolationOf(j, properties.PositionNeverPassesDelivery, "")
	if !found || o.Depth == DepthSingle || o.Points != "" || o.Faults != nil && !slices.Contains(o.Faults, faults.Kill) {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.hazards == maxHazards || r.Findings.Failed(properties.NoLostEvent) {
		return false
	}
	var cells []plan.Cell
	for _, c := range plan.HazardCells(rec, hazard.EventID) {
		if r.coverage.cells[c.String()] == nil {
			r.coverage.addPlanned(c)
			cells = append(cells, c)
		}
	}
	r.hazards += min(1, len(cells))
	s.queueSecondFaults(0, cells)
	return len(cells) > 0
}
