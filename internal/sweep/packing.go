package sweep

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

const (
	// maxChainFailures is the limit on failed chains for one kind of cell. Once cells of one kind have made this many
	// chains fail, each remaining cell of that kind gets a separate trial. One bug can make dozens of cells fail, and
	// each failure would waste a chain.
	maxChainFailures = 2
	// costlyStartTime is the processor time of a role's start from which a quick run saves starts. A cheaper target is
	// done sooner if its timed cells wait side by side. A clock that skips makes those waits short, and has a lower limit.
	costlyStartTime, costlyStartTimeWithSkips = 2 * time.Second, 500 * time.Millisecond
)

// sharesStarts reports whether the run packs its cells into as few trials as it can. The first recording decides that.
// A clock that turns real may change the answer later. Every cell can run alone too, so only the packing changes then.
func (r *Run) sharesStarts() bool {
	limit := costlyStartTime
	if r.skipsTime() {
		limit = costlyStartTimeWithSkips
	}
	return r.Options.Quick && r.Options.MaxChainLength > 1 && r.Pool.startCost() >= limit
}

func (r *Run) skipsTime() bool { return r.Servers.Clock != nil && r.Servers.Clock.WhyReal() == "" }

// packer decides which of the waiting cells share the next trial. It never decides which cells are tested.
type packer struct {
	maxChainLength int
	// sharesStarts is the result of [Run.sharesStarts].
	sharesStarts bool
	// isBatchLikeStepwise lets the cells of these two runs share a chain.
	isBatchLikeStepwise bool
	chainFailuresByKind map[string]int // the key is [kindOfCell]
}

func kindOfCell(c plan.Cell) string {
	return string(c.Fault.Do) + " " + c.Fault.At.Link.Role + " " + string(c.Fault.Then.Restart)
}

// takeNextTrial returns the cells of the next trial, and those that go on waiting. If the first of several cells has no
// segment, it leads the chain.
func (p packer) takeNextTrial(waiting []plan.Cell) (cells, rest []plan.Cell) {
	first := waiting[0]
	if !mustLead(first) && !p.canFollow(first) {
		return []plan.Cell{first}, waiting[1:]
	}
	var leaders, followers []int
	for i, c := range waiting {
		switch {
		case p.chainGroupOf(c) != p.chainGroupOf(first):
		case mustLead(c):
			leaders = append(leaders, i)
		case p.canFollow(c):
			followers = append(followers, i)
		}
	}
	var taken []int
	if len(leaders) > 0 {
		// A leader that gets second faults goes first, so that these can join the chain of a later leader.
		next := max(0, slices.IndexFunc(leaders, func(i int) bool { return waiting[i].GetsSecondFaults }))
		taken = append(taken, leaders[next])
	}
	// Each leader starts the target anyway, so each gets an equal part of the slow and of the quick cells.
	for n := 0; n < len(followers) && len(taken) < p.maxChainLength; n += max(1, len(leaders)) {
		taken = append(taken, followers[n])
	}
	for _, i := range taken {
		cells = append(cells, waiting[i])
	}
	if len(leaders) > 0 {
		cells[0].Segment = nil
	}
	slices.SortStableFunc(cells, func(a, b plan.Cell) int { return cmp.Compare(a.OutageTime(), b.OutageTime()) })
	for i, c := range waiting {
		if !slices.Contains(taken, i) {
			rest = append(rest, c)
		}
	}
	return cells, rest
}

// mustLead reports whether the cell shares a trial only as its first.
func mustLead(c plan.Cell) bool { return c.MayLeadChain && c.Segment == nil }

// canFollow ignores the failed chains if starts are costly, because a trial for each cell would start more processes.
func (p packer) canFollow(c plan.Cell) bool {
	return c.Segment != nil && (p.sharesStarts || p.chainFailuresByKind[kindOfCell(c)] < maxChainFailures)
}

// chainGroupOf returns the same name for the cells that can share a chain.
func (p packer) chainGroupOf(c plan.Cell) string {
	if p.isBatchLikeStepwise && c.RecordedRun() == plan.RunBatch {
		return plan.RunStepwise
	}
	return c.RecordedRun()
}

// isBatchLikeStepwise reports whether one chain can have cells of both runs. A chain has one number of relays, and one baseline.
func (r *Run) isBatchLikeStepwise() bool {
	stepwise, _ := r.Recorder.recordingOfRun(plan.RunStepwise)
	batch, isRecorded := r.Recorder.recordingOfRun(plan.RunBatch)
	return isRecorded && r.sharesStarts() && stepwise.Run.Scenario.Replicas == batch.Run.Scenario.Replicas && r.Baselines.areAlike(stepwise.Run.Scenario, batch.Run.Scenario)
}

// newPacker returns the packer for what the run has recorded so far.
func (r *Run) newPacker() packer {
	return packer{maxChainLength: r.Options.MaxChainLength, sharesStarts: r.sharesStarts(), isBatchLikeStepwise: r.isBatchLikeStepwise()}
}
