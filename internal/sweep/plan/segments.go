package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// assignSegments gives a segment to each cell that can run in a chain. Two cells get identical segments if they
// inject the same fault for different orders, such as o2 and o3. Only one of these cells is kept.
func (d *cellBuilder) assignSegments() {
	seen, relaysOnlyPoll := map[string]bool{}, d.run.relaysOnlyPoll()
	var cells []Cell
	for _, c := range d.cells {
		if c.Segment = d.segmentOf(c, relaysOnlyPoll); c.Segment != nil && d.options.UsesChains && !d.options.IncludeOmitted {
			step := c.Segment.Workload[0]
			state := fmt.Sprint(faults.FormatFaults(c.Segment.Faults), step.Abort != nil, len(step.Apart()))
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

// segmentOf returns a segment with the cell's faults and the workload step in which they fire. The result is nil if
// the cell needs a separate trial.
func (d *cellBuilder) segmentOf(c Cell, relaysOnlyPoll bool) *scenario.Segment {
	run, at := d.run, d.run.exchangeIndexOf(*c.Fault.At)
	if at < 0 || len(run.steps) == 0 {
		return nil
	}
	e := run.exchanges[at]
	segment := scenario.Segment{Pace: run.paceInChain(e, relaysOnlyPoll), Workload: run.steps[0].workload, Faults: c.Scenario.Faults}
	step := run.stepOf(e)
	switch {
	case step <= 0 && d.needsEmptyTables(at, c.Fault):
		return nil
	case e.IsIdle() && e.DoneIndex < run.steps[0].startIndex && len(c.Fault.Drop) == 0:
		return &segment // a poll before the first order happens again whenever the relay is idle
	case step < 0:
		return nil
	case step > 0 && publishesEarlierOrder(run.traffic.View.Events[:e.DoneIndex+1], run.steps[step].startIndex):
		// The step began before an earlier event was out, as is usual with a JVM that still loads its classes. So the
		// numbers include that event's exchanges, and the step's own order would never reach them.
		segment.Faults = run.countFromFirstStep(c.Scenario.Faults)
		if segment.Faults == nil || segment.Faults[len(segment.Faults)-1].At.N == 1 && d.needsEmptyTables(at, c.Fault) {
			return nil
		}
		return &segment
	}
	segment.Workload = run.steps[step].workload
	if segment.Faults = run.countFromStep(c.Scenario.Faults, step, func(p faults.Point) bool {
		i := run.exchangeIndexOf(p)
		return i >= 0 && run.stepOf(run.exchanges[i]) == step && run.recursInChain(run.exchanges[i])
	}); segment.Faults == nil {
		return nil
	}
	return &segment
}

// WithSegments returns the cells of [RecoveryCells], each with a segment if it can run in a chain. Only the cells
// that use the workload of the given stepwise run can.
//
// A cell that hits a reconnect keeps a separate trial. A client that connects on demand may connect before the first
// fault, so the reconnect has no certain number in a chain.
func WithSegments(cells []Cell, stepwise Recording) []Cell {
	if len(cells) == 0 || cells[0].RecordedRun() != stepwise.Run.Name {
		return cells
	}
	run, cells := parseRecording(stepwise), slices.Clone(cells)
	for i, c := range cells {
		first := run.exchangeIndexOf(*c.Scenario.Faults[0].At)
		if first < 0 || run.stepOf(run.exchanges[first]) < 0 {
			continue
		}
		isWork := func(p faults.Point) bool {
			return !label.Of(p.Label).IsConnectionSetup() && !label.Of(p.Label).IsIdle()
		}
		if list := run.countFromStep(c.Scenario.Faults, 0, isWork); list != nil {
			cells[i].Segment = &scenario.Segment{Workload: c.Scenario.Workload, Faults: list}
		}
	}
	return cells
}

// needsEmptyTables reports whether a fault at exchange i, which comes before the second step, gets a separate trial.
//
// During the first order the tables are empty and the customer is new. The network traffic does not show whether the
// recovery code behaves differently in that situation. So for each state that the servers go through, one kill and one
// cut get separate trials. The batch run and the replicas run leave that to the stepwise run, except for a kill and a
// cut at the first publish. A relay without a checkpoint may publish the existing rows as a snapshot, or take over from another relay.
func (d *cellBuilder) needsEmptyTables(i int, f faults.Fault) bool {
	if f.Until != nil {
		return true // no other cell has the same race
	}
	if f.Do.Traits().NeedsRefusal { // a request that no later order repeats would not come in a chain
		placed, _ := d.run.Scenario.Orders()
		return len(placed) > 1 && d.run.exchanges[i+1:].First(func(x *history.Exchange) bool { return x.Series() == d.run.exchanges[i].Series() }) == nil
	}
	if e := d.run.exchanges[i]; d.run.Name == RunBatch || d.run.Name == RunReplicas {
		if e.Kind != label.KindPublish || f.At.N > 1 || f.Do != faults.Kill && f.At.Moment != e.Moments()[0] {
			return false
		}
	}
	return !d.otherCellLeavesSameState(i, f)
}

// otherCellLeavesSameState reports whether another cell leaves the servers in the same state as the fault at
// exchange i. For example, the other cell can be the same fault at an earlier idle poll, or the same kill without
// Postgres backends that stay alive. The other cell can also be a cut before the reply, or a cut at the
// transaction's next statement.
func (d *cellBuilder) otherCellLeavesSameState(i int, f faults.Fault) bool {
	e := d.run.exchanges[i]
	for j := 0; j < i && e.IsIdle(); j++ {
		if x := d.run.exchanges[j]; x.IsIdle() && x.Program() == e.Program() && x.Link.Server == e.Link.Server && d.wantsFaultAfterProcessing(x, f.Do) && !d.isCoveredByNextExchange(j, f.Do) {
			return true
		}
	}
	if f.Do == faults.Kill {
		return f.Then.Restart != ""
	}
	return f.At.Moment == faults.After && e.IsTwoWay() && d.wantsFaultAfterProcessing(e, f.Do) || d.isCoveredByNextExchange(i, f.Do)
}

// stepOf returns the index of the workload step during which the exchange began and ended, or -1.
func (r *parsedRun) stepOf(e *history.Exchange) int {
	return slices.IndexFunc(r.steps, func(s stepSpan) bool { return e.SentIndex >= s.startIndex && e.DoneIndex < s.endIndex })
}

// countFromFirstStep returns the faults for a segment that repeats the whole workload, or nil if a point would not come again.
func (r *parsedRun) countFromFirstStep(list []faults.Fault) []faults.Fault {
	return r.countFromStep(list, 0, func(p faults.Point) bool {
		i := r.exchangeIndexOf(p)
		return i >= 0 && r.exchanges[i].SentIndex >= r.steps[0].startIndex && r.recursInChain(r.exchanges[i])
	})
}

// recursInChain reports whether the exchange happens again when a running target repeats the same workload step.
// A segment of the batch run can restart the relays, but only their first start creates a replication slot.
func (r *parsedRun) recursInChain(e *history.Exchange) bool {
	restarts := r.Scenario.Pace == scenario.Batch && e.Link.Is(faults.Relay) && !r.usesReplicationStream
	return restarts || !isSessionSetup(e)
}

// isSessionSetup reports whether the exchange prepares a connection, and is not repeated for each transaction.
func isSessionSetup(e *history.Exchange) bool {
	return e.Kind != label.KindBegin && e.Label.IsConnectionSetup()
}

// paceInChain returns the pace of the segment for a fault at the exchange. Orders can pile up without a restart of
// the relays, unless the fault hits an exchange that the relays' start may have caused or renumbered.
func (r *parsedRun) paceInChain(e *history.Exchange, relaysOnlyPoll bool) scenario.Pace {
	needsRestart := e.Link.Is(faults.Relay) && (!relaysOnlyPoll || isSessionSetup(e))
	if r.Scenario.Pace == scenario.Batch && r.publisherRole == faults.Relay && !needsRestart {
		return scenario.Held
	}
	return r.Scenario.Pace
}

// relaysOnlyPoll reports whether the relays find the rows at their start in the same way as all later rows. That is
// so if they do not listen for notifications, and if each statement before the first publish comes again in an idle
// poll after that publish.
func (r *parsedRun) relaysOnlyPoll() bool {
	type statement struct {
		label       label.Label
		fingerprint uint32
	}
	hasPublished, isOnlyAtStart := false, map[statement]bool{}
	for _, e := range r.exchanges {
		s := statement{e.Label.WithoutIdle(), r.traffic.WireEventAt(e.DoneIndex).SQL}
		switch {
		case !e.Link.Is(faults.Relay):
		case e.Kind == label.KindListen:
			return false
		case e.Kind == label.KindPublish:
			hasPublished = true
		case e.Label.IsConnectionSetup() || e.Label.EndsTransaction():
		case !hasPublished:
			isOnlyAtStart[s] = true
		case e.IsIdle():
			delete(isOnlyAtStart, s)
		}
	}
	return hasPublished && len(isOnlyAtStart) == 0
}

// countFromStep returns copies of the faults whose occurrence numbers are counted from the start of a step. It returns
// nil if the function allows rejects one of their points, or if a point has no certain number.
func (r *parsedRun) countFromStep(list []faults.Fault, step int, allows func(faults.Point) bool) []faults.Fault {
	list = slices.Clone(list)
	var points []*faults.Point
	for i := range list {
		f := &list[i]
		f.At, f.Drop = new(*f.At), slices.Clone(f.Drop)
		points = append(points, f.At)
		if f.Until != nil {
			f.Until = new(*f.Until)
			points = append(points, f.Until)
		}
		for j := range f.Drop {
			points = append(points, &f.Drop[j])
		}
	}
	for _, p := range points {
		before, certain := r.countEarlierOccurrences(*p, r.steps[step].startIndex)
		if !allows(*p) || !certain || p.N <= before {
			return nil
		}
		p.N -= before
	}
	return list
}

// countEarlierOccurrences returns how many exchanges that the point counts finished before a history index.
// The count is not certain if such an exchange was in progress at that index.
func (r *parsedRun) countEarlierOccurrences(p faults.Point, index int) (n int, certain bool) {
	for _, x := range r.exchanges {
		switch {
		case !x.IsCountedBy(p):
		case x.LastDoneIndex < index:
			n++
		case x.SentIndex < index && x.DoneIndex >= index:
			return 0, false
		}
	}
	return n, true
}
