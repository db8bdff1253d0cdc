package sweep

import (
	"slices"
	"sort"
	"sync"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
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
	hasPassed       bool
}

// noCell stands in place of a cell's index.
const noCell = -1

// blamedCell is [BlamedCell], also for a violation that is in doubt. The result may be [noCell].
func (c chainResult) blamedCell(judge judge) int {
	if cell, found := BlamedCell(c.Trial, c.cellIndexBySegment); found {
		return cell
	}
	return c.firstCellThatFails(judge)
}

// firstCellThatFails is for a chain whose violations a shortcut has put in doubt, so that its judgement names no order. The result may
// be [noCell].
func (c chainResult) firstCellThatFails(judge judge) int {
	if c.Judgement.Verdict != properties.UnknownResult || c.InfraErr != nil {
		return noCell
	}
	count := min(c.DrainedSegmentCount, len(c.Scenario.Segments))
	first := sort.Search(count, func(i int) bool { return c.firstSegments(i+1, judge).Judgement.Verdict == properties.Fail })
	if cell, found := lastCellUpToSegment(c.cellOfEachSegment(), first); found && first < count {
		return cell
	}
	return noCell
}

type judge func([]properties.Event) properties.Judgement

// cellOfEachSegment is cellIndexBySegment for [scenario.Scenario.All].
func (c chainResult) cellOfEachSegment() []int {
	return append([]int{noCell}, c.cellIndexBySegment...)
}

// withViolationsOf returns the trial with only the violations for one cell's orders. If these leave the chain's failure
// unexplained, the verdict is unknown.
func (c chainResult) withViolationsOf(cell int) triage.Trial {
	segments, cells, j := c.Scenario.All(), c.cellOfEachSegment(), &c.Judgement
	if j.Results = slices.Clone(j.Results); !c.hasPassed {
		j.Verdict = properties.UnknownResult
	}
	for i, p := range j.Results {
		j.Results[i].Violations = slices.DeleteFunc(slices.Clone(p.Violations), func(v properties.Violation) bool {
			own, found := lastCellUpToSegment(cells, triage.SegmentOf(segments, v.Order))
			return !found || own != cell
		})
		isViolated := len(j.Results[i].Violations) > 0
		if j.Results[i].Warning = p.Warning && isViolated; p.Claimed && isViolated {
			j.Verdict = properties.Fail
		}
	}
	return c.Trial
}

// sortCells returns the cells that have a verdict, although the whole chain has not passed. The segment after a cell must pass too,
// because damage may show only at the next order.
func (c chainResult) sortCells(judge judge, hasSeen func(property string) bool) (passed, failed []int) {
	if c.Judgement.Verdict == properties.UnknownResult && c.DrainedSegmentCount > len(c.Scenario.Segments) {
		return nil, nil // the doubt comes from the final readings, and may be about any cell
	}
	count, hasFailed := c.countJudgedSegments(judge, hasSeen)
	if count < 2 || c.InfraErr != nil || !c.hasNoOtherFailure(c.firstSegments(count, judge).Judgement, hasFailed) {
		return nil, nil
	}
	for i, cell := range c.cellOfEachSegment()[:count] {
		switch {
		case cell == noCell:
		case hasFailed[i]:
			failed = append(failed, cell)
		case i+1 < count && !hasFailed[i+1]:
			passed = append(passed, cell)
		}
	}
	return passed, failed
}

// countJudgedSegments returns how many segments come before the first violation that puts the later ones in doubt. A second effect or
// a ghost does not, if it was there when its own segment ended, and neither does a warning that the run knows.
func (c chainResult) countJudgedSegments(judge judge, hasSeen func(property string) bool) (count int, hasFailed map[int]bool) {
	segments := c.Scenario.All()
	count, hasFailed = min(c.DrainedSegmentCount, len(segments)-1), map[int]bool{}
	if c.Judgement.Verdict == properties.Fail && len(c.UnknownReasons()) == 0 {
		count = min(c.DrainedSegmentCount, len(segments))
	}
	judgementUpTo := make([]func() properties.Judgement, len(segments))
	for at := range segments {
		judgementUpTo[at] = sync.OnceValue(func() properties.Judgement { return c.firstSegments(at+1, judge).Judgement })
	}
	for _, p := range c.Judgement.Results {
		if !p.Claimed && (!p.Warning || hasSeen(p.Property)) {
			continue
		}
		for _, v := range p.Violations {
			if at := triage.SegmentOf(segments, v.Order); at >= 0 && at < count && isSurplusIn(judgementUpTo[at], p.Property, v) {
				hasFailed[at] = true
			} else {
				count = min(count, at)
			}
		}
	}
	return count, hasFailed
}

// isSurplusIn reports whether the violation is an effect or an event too many, which an earlier judgement has too.
func isSurplusIn(earlier func() properties.Judgement, property string, v properties.Violation) bool {
	if v.Outcome != "" || property != properties.AppliedOnce && property != properties.NoGhostEvent {
		return false
	}
	early, _ := triage.ViolationOf(earlier(), property, v.Order)
	return early.Order == v.Order && early.Consumer == v.Consumer
}

// hasNoOtherFailure reports whether the judgement would be a pass without the violations in the given segments.
func (c chainResult) hasNoOtherFailure(j properties.Judgement, hasFailed map[int]bool) bool {
	if j.Verdict != properties.Fail {
		return j.Verdict == properties.Pass
	}
	isOther := func(v properties.Violation) bool { return !hasFailed[triage.SegmentOf(c.Scenario.All(), v.Order)] }
	return len(j.Why) == 0 && !slices.ContainsFunc(j.Results, func(p properties.Result) bool {
		isOpen := p.Verdict == properties.UnknownResult || len(p.Why) > 0
		return p.Claimed && (isOpen || slices.ContainsFunc(p.Violations, isOther))
	})
}

// firstSegments returns the trial as it would have ended after so many segments, which must have drained. The first workload
// counts as one.
func (c chainResult) firstSegments(count int, judge judge) triage.Trial {
	c.Scenario.Segments = c.Scenario.Segments[:count-1]
	c.History = history.BeforeSegment(c.History, count)
	c.Judgement = judge(c.History)
	return c.Trial
}

// dropCellsWithAnotherFault treats such cells as if their fault had not fired, so that each gets a trial of its own.
func (c *chainResult) dropCellsWithAnotherFault(cells []plan.Cell) {
	lastFault := len(c.Scenario.Faults) - 1
	lastFaultByCell, view := map[int]int{}, history.NewView(c.History)
	hasHitEarlierOrder := map[int]bool{}
	for i, segment := range c.Scenario.Segments {
		for range segment.Faults {
			if lastFault++; hasHitOtherOrders(view, lastFault, segment) {
				hasHitEarlierOrder[c.cellIndexBySegment[i]] = true
			}
		}
		lastFaultByCell[c.cellIndexBySegment[i]] = lastFault
	}
	c.cellsWithAllFaults = slices.DeleteFunc(c.cellsWithAllFaults, func(i int) bool {
		return hasHitEarlierOrder[i] || whyFaultWasAnother(cells[i], view, lastFaultByCell[i]) != ""
	})
}

// hasHitOtherOrders reports whether a fault has hit an exchange that names only orders of other segments. A late retry of an event that
// has arrived already can take the fault that was meant for the next order, and the fault then does no harm.
func hasHitOtherOrders(v *history.View, faultIndex int, own scenario.Segment) bool {
	hit := v.ExchangeHitBy(faultIndex)
	if hit == nil {
		return false
	}
	orders := v.OrdersOf(hit)
	for step := range (scenario.Scenario{Workload: own.Workload}).SingleSteps() {
		if slices.ContainsFunc(orders, step.Has) || step.Do != nil && slices.Contains(orders, step.Do.Order) {
			return false
		}
	}
	return len(orders) > 0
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
