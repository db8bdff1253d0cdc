package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// assignSegments gives a segment to each cell that can run in a chain. Two cells get identical segments if they
// inject the same fault for different orders, such as o2 and o3. Only one of these cells is kept.
func (d *cellBuilder) assignSegments() {
	seen := map[string]bool{}
	var cells []Cell
	for _, c := range d.cells {
		if c.Segment = d.segmentOf(c.Fault); c.Segment != nil && d.options.UsesChains && !d.options.IncludeOmitted {
			step := c.Segment.Workload[0]
			state := fmt.Sprint(c.Segment.Faults[0].String(), step.Abort != nil, len(step.Apart()))
			if seen[state] {
				delete(d.isCell, c.Fault.String())
				d.omitFault(c.Fault, ReasonSameState)
				continue
			}
			seen[state] = true
		}
		cells = append(cells, c)
	}
	d.cells = cells
}

// segmentOf returns a segment with the fault and the workload step in which the fault fires. The fault's
// occurrence numbers are counted from the start of that step. The result is nil if the fault needs a separate
// trial.
//
// The first order is special, because the tables are empty and the customer is new. The network traffic does not
// show whether the recovery code behaves differently in that situation. So for each state that the servers go
// through during the first order, one kill and one cut get separate trials.
func (d *cellBuilder) segmentOf(f faults.Fault) *scenario.Segment {
	if f.Until != nil {
		return nil
	}
	steps, points := d.run.steps, append([]faults.Point{*f.At}, f.Drop...)
	step := -1
	for i := range points {
		at := d.run.exchangeIndexOf(points[i])
		if at < 0 {
			return nil
		}
		e := d.run.exchanges[at]
		if len(steps) > 0 && e.Idle() && e.DoneIndex < steps[0].startIndex && len(points) == 1 && d.otherCellLeavesSameState(at, f) {
			step = 0 // a poll before the first order happens again whenever the relay is idle
			break
		}
		s := slices.IndexFunc(steps, func(s stepSpan) bool { return e.SentIndex >= s.startIndex && e.DoneIndex < s.endIndex })
		// A relay without a checkpoint may publish the existing rows as a snapshot, using a different code path.
		snapshot := d.run.Scenario.Pace == scenario.Batch && e.Label == label.Publish && i == 0 && f.At.N == 1
		if s < 0 || (steps[s].startsWithEmptyTables || snapshot) && !d.otherCellLeavesSameState(at, f) || step >= 0 && s != step || !d.run.recursInChain(e) {
			return nil
		}
		step = s
		before, certain := d.run.countEarlierOccurrences(e, steps[s].startIndex)
		if points[i].N -= before; !certain || points[i].N < 1 {
			return nil
		}
	}
	f.At, f.Drop = &points[0], append([]faults.Point(nil), points[1:]...)
	return &scenario.Segment{Pace: d.run.Scenario.Pace, Workload: steps[step].workload, Faults: []faults.Fault{f}}
}

// otherCellLeavesSameState reports whether another cell leaves the servers in the same state as the fault at
// exchange i. For example, the other cell can be the same fault at an earlier idle poll, or the same kill without
// Postgres backends that stay alive. The other cell can also be a cut before the reply, or a cut at the
// transaction's next statement.
func (d *cellBuilder) otherCellLeavesSameState(i int, f faults.Fault) bool {
	e := d.run.exchanges[i]
	for j := 0; j < i && e.Idle(); j++ {
		if x := d.run.exchanges[j]; x.Idle() && x.Role() == e.Role() && x.Link.Server == e.Link.Server && d.wantsFaultAfterProcessing(x, f.Do) && !d.isCoveredByNextExchange(j, f.Do) {
			return true
		}
	}
	if f.Do == faults.Kill {
		return f.Then.Restart != ""
	}
	return f.At.Moment == faults.After && e.Shape == traffic.TwoWay && d.wantsFaultAfterProcessing(e, f.Do) || d.isCoveredByNextExchange(i, f.Do)
}

// recursInChain reports whether the exchange happens again when a running target repeats the same workload step.
// In a batch run the relays restart for each segment, but only their first start creates a replication slot.
func (r *parsedRun) recursInChain(e traffic.Exchange) bool {
	restarts := r.Scenario.Pace == scenario.Batch && e.Link.Is(faults.Relay) && !r.usesReplicationStream
	return restarts || e.Label == label.Begin || !e.Label.IsConnectionSetup()
}

// countEarlierOccurrences returns how many exchanges of the same kind as e finished before a history index. The
// count is not certain if such an exchange was in progress at that index.
func (r *parsedRun) countEarlierOccurrences(e traffic.Exchange, index int) (n int, certain bool) {
	for _, x := range r.exchanges {
		switch {
		case x.Series() != e.Series() || x.Link != e.Link && !r.isFromOneOfSeveralRelays(e):
		case x.LastDoneIndex < index:
			n++
		case x.SentIndex < index && x.DoneIndex >= index:
			return 0, false
		}
	}
	return n, true
}
