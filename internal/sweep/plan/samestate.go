package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// omitAlikeCells keeps one of the cells that inject the same fault for different orders. That is the earliest one that has an order
// before it, as most orders do. The first order keeps its cell if only then another order follows, which may show the damage.
func (d *cellBuilder) omitAlikeCells() {
	if !d.options.OmitsAlikeCells || d.options.IncludeOmitted {
		return
	}
	states, steps, keptByState := make([]string, len(d.cells)), make([]int, len(d.cells)), map[string]int{}
	for i, c := range d.cells {
		states[i], steps[i] = d.stateAt(c)
		if kept, isKnown := keptByState[states[i]]; !isKnown || steps[kept] <= 0 && steps[i] > 0 {
			keptByState[states[i]] = i
		}
	}
	var cells []Cell
	for i, c := range d.cells {
		kept := keptByState[states[i]]
		aloneHasSequel := steps[i] < steps[kept] && steps[kept] == len(d.run.steps)-1
		if states[i] == "" || i == kept || aloneHasSequel {
			cells = append(cells, c)
			continue
		}
		delete(d.isCell, c.Fault.String())
		d.omitFault(c.Fault, ReasonSameState)
	}
	d.cells = cells
}

// stateAt returns a text that is the same for the same faults at the same place of another order, and the index of the workload step in
// which they fire. The text is empty if no other cell can stand in for this one.
func (d *cellBuilder) stateAt(c Cell) (state string, step int) {
	run, at := d.run, d.run.exchangeIndexOf(*c.Fault.At)
	if at < 0 || len(run.steps) == 0 {
		return "", -1
	}
	e, list := run.exchanges[at], c.Scenario.Faults
	step = run.stepOf(e)
	switch isEarlyPoll := e.IsIdle() && e.DoneIndex < run.steps[0].startIndex; {
	case step <= 0 && d.needsEmptyTables(at, c.Fault):
		list = nil
	case isEarlyPoll && len(c.Fault.Drop) == 0: // it happens again whenever the relay is idle
	case step < 0:
		list = nil
	case step > 0 && publishesEarlierOrder(run.traffic.View.Events[:e.DoneIndex+1], run.steps[step].startIndex):
		list = nil // as is usual with a JVM that still loads its classes. The step's numbers then include the earlier event's exchanges.
	default:
		list = run.countFromStep(list, step, func(p faults.Point) bool {
			i := run.exchangeIndexOf(p)
			return i >= 0 && run.stepOf(run.exchanges[i]) == step && !isSessionSetup(run.exchanges[i])
		})
	}
	if list == nil {
		return "", step
	}
	first := run.steps[max(0, step)].workload[0]
	return fmt.Sprint(faults.FormatFaults(list), first.Abort != nil, len(first.Apart())), step
}

// holdRelaysOfBatch lets the orders of a batch pile up behind running relays, which saves their start. A fault keeps that start if the
// relays may treat their first rows in another way than later ones, or if their start may have renumbered its exchange.
func (d *cellBuilder) holdRelaysOfBatch() {
	if d.run.Scenario.Pace != scenario.Batch || d.run.publisherRole != faults.Relay || !d.options.OmitsAlikeCells {
		return
	}
	relaysOnlyPoll := d.run.relaysOnlyPoll()
	for i, c := range d.cells {
		link, isPlain := c.Fault.At.Link, len(c.Scenario.Faults) == 1 && len(c.Fault.Drop) == 0
		keepsNumber := !link.Is(faults.Relay) || relaysOnlyPoll && label.KindOf(c.Fault.At.Label) == label.KindPublish
		if state, _ := d.stateAt(c); isPlain && keepsNumber && state != "" {
			d.cells[i].Scenario.Pace = scenario.Held
		}
	}
}

// needsEmptyTables reports whether a fault at exchange i, which comes before the second step, is kept beside the same fault for a later order.
//
// During the first order the tables are empty and the customer is new. The network traffic does not show whether the
// recovery code behaves differently in that situation. So for each state that the servers go through, one kill and one
// cut are kept. The batch run and the replicas run leave that to the stepwise run, except for a kill and a
// cut at the first publish. A relay without a checkpoint may publish the existing rows as a snapshot, or take over from another relay.
func (d *cellBuilder) needsEmptyTables(i int, f faults.Fault) bool {
	if f.Until != nil {
		return true // no other cell has the same race
	}
	if f.Do.Traits().NeedsRefusal { // no later order may repeat the request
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

// isSessionSetup reports whether the exchange prepares a connection, and is not repeated for each transaction.
func isSessionSetup(e *history.Exchange) bool {
	return e.Kind != label.KindBegin && e.Label.IsConnectionSetup()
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
