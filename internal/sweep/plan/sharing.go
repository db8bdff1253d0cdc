package plan

import (
	"math"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// With [Options.SharesStarts], hardly a cell of the quick plan needs a trial to itself. A cell that needs new processes or empty
// tables leads a chain: its own scenario is the chain's first segment. A timed cell may also come later in a chain.

// shareStarts lets the cells of the stepwise and the batch run share trials. It changes no cell's name, rank or scenario.
func (r *parsedRun) shareStarts(cells []Cell) {
	for i := range cells {
		c := &cells[i]
		// The long outage is the longest cell and often fails. At the end of a chain it would begin last, and then run twice.
		if c.MayLeadChain = c.OutageTime() == 0 && !c.GoesBeforeRecordings(); c.CatalogueRowName != "" && c.Fault.Lasts != faults.TheRetries {
			c.Segment = r.segmentOfTimedCell(*c)
		}
	}
}

// OutageTime returns how long the cell's outage may last, or 0. A trial waits longer for its events after an outage, so only a
// longer outage may follow it in a chain.
func (c Cell) OutageTime() time.Duration {
	switch {
	case c.Fault.Do != faults.Cut:
		return 0
	case c.Fault.Lasts == faults.TheFirstRetries:
		return faults.ForMost
	case c.Fault.Lasts != "":
		return math.MaxInt64
	}
	return c.Fault.For
}

// segmentOfTimedCell returns nil unless the cell's faults would fire again when a chain repeats its workload.
func (r *parsedRun) segmentOfTimedCell(c Cell) *scenario.Segment {
	at := r.exchangeIndexOf(*c.Fault.At)
	// An elapse would age the rows of all earlier cells too.
	if at < 0 || len(r.steps) == 0 || slices.ContainsFunc(c.Scenario.Faults, func(f faults.Fault) bool { return f.Do == faults.Elapse }) {
		return nil
	}
	list := r.countFromFirstStep(c.Scenario.Faults)
	if list == nil {
		return nil
	}
	return &scenario.Segment{Pace: r.paceInChain(r.exchanges[at], r.relaysOnlyPoll()), Workload: c.Scenario.Workload, Faults: list}
}
