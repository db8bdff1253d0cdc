package sweep

import (
	"slices"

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
	// hasLeader is true if the chain began with the first cell's own scenario.
	hasLeader bool
}

// noCell stands in place of a cell's index.
const noCell = -1

// blamedCell is [BlamedCell] for a chain that may have a leader. The result may be [noCell].
func (c chainResult) blamedCell() int {
	cells := c.cellIndexBySegment
	if c.hasLeader {
		c.Scenario.Segments, c.DrainedSegmentCount, cells = c.Scenario.All(), c.DrainedSegmentCount+1, append([]int{0}, cells...)
	}
	if cell, found := BlamedCell(c.Trial, cells); found {
		return cell
	}
	return noCell
}

// hasOnlyLeaderFailed reports whether the chain has failed before anything but its leader's own scenario had run.
func (c chainResult) hasOnlyLeaderFailed() bool {
	isOnlyLeader := c.hasLeader && len(c.Scenario.Segments) == 0
	return isOnlyLeader && c.Judgement.Verdict == properties.Fail && slices.Contains(c.cellsWithAllFaults, 0)
}

type judge func([]properties.Event) properties.Judgement

// countPassedCells returns how many cells at the beginning of a chain have passed, although the whole chain has not. The
// segment after a cell must pass too, because damage may show only at the next order.
func (c chainResult) countPassedCells(judge judge) int {
	count, segments := min(c.DrainedSegmentCount, len(c.Scenario.Segments)), c.Scenario.All()
	for _, p := range c.Judgement.Results {
		if p.Claimed || p.Warning {
			for _, v := range p.Violations { // a duplicate may come long after its segment
				count = min(count, triage.SegmentOf(segments, v.Order))
			}
		}
	}
	if count < 2 || c.InfraErr != nil || c.firstSegments(count, judge).Judgement.Verdict != properties.Pass {
		return 0
	}
	if cell, found := lastCellUpToSegment(c.cellIndexBySegment[:count-2], count); found || c.hasLeader {
		return cell + 1
	}
	return 0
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
	lastFaultByCell, view := map[int]int{0: lastFault}, history.NewView(c.History)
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
