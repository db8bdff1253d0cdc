package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// The order of the steps in a fault-free run often shows where an event will get lost. Such a suspect only gets the first trial,
// and accuses nobody, because a sweeper may repair what looks wrong.

// IsSuspect reports whether the fault-free run lets us expect the cell to fail.
func (c Cell) IsSuspect() bool { return c.Rank == rankSuspect }

// IsLongBrokerOutage reports whether the cell looks for a relay that gives up. That is a common bug of which a fault-free run shows
// nothing, and its trial is the longest.
func (c Cell) IsLongBrokerOutage() bool { return IsLongBrokerOutage(c.Fault) }

// IsLongBrokerOutage is [Cell.IsLongBrokerOutage] for a fault.
func IsLongBrokerOutage(f faults.Fault) bool {
	return f.Lasts == faults.TheRetries && !f.Target().Is(faults.Consumer)
}

// GoesBeforeRecordings reports whether the cell is likelier to show a bug than the other fault-free runs are.
func (c Cell) GoesBeforeRecordings() bool { return c.Rank <= rankLikely || c.IsLongBrokerOutage() }

// withSuspectsFirst puts the cells of the stepwise run's suspects before all others. A whole sweep begins with the kills between two
// servers anyway, so it only gets the kill between the two commits of a request.
func withSuspectsFirst(cells []Cell, run *parsedRun, o Options) []Cell {
	if run.Name != RunStepwise {
		return cells
	}
	d := newCellBuilder(run, o)
	for _, split := range run.finder().Splits() {
		if first := run.completedExchange(split.Exchanges[0]); split.Kind == eventpath.CommittedApart && first != nil && o.wantsFaultKind(faults.Kill) {
			d.addCell(faults.Fault{At: run.faultPoint(first, first.ProcessedMoment()), Do: faults.Kill}, rankSuspect)
		}
	}
	if placed, _ := run.Scenario.Orders(); o.Quick && len(placed) > 0 {
		for _, hop := range eventpath.Hops(run.completedSteps(run.finder().Of(placed[0]))) {
			d.addSuspectOf(hop)
		}
		run.markCellsAfterClaims(cells, placed)
	}
	for i, suspect := range d.cells {
		if at := slices.IndexFunc(cells, func(c Cell) bool { return c.String() == suspect.String() }); at >= 0 {
			d.cells[i].Scenario = cells[at].Scenario // its later orders may show another bug
			cells = slices.Delete(cells, at, at+1)
		} else if o.Quick && run.isInFirstStep(*suspect.Fault.At) {
			d.cells[i].Scenario.Workload = suspect.Scenario.Workload[:1:1]
		}
	}
	return append(d.cells, cells...)
}

// markCellsAfterClaims sets [Cell.FollowsClaim].
func (r *parsedRun) markCellsAfterClaims(cells []Cell, orders []string) {
	for _, order := range orders {
		for _, h := range eventpath.Hops(r.completedSteps(r.finder().Of(order))) {
			if h.Kind != history.RelayHop || lastChange(h.Input) == nil || len(h.Outputs) == 0 {
				continue
			}
			for i, c := range cells {
				cells[i].FollowsClaim = c.FollowsClaim || r.interrupts(c.Fault, lastChange(h.Input), h.Outputs[len(h.Outputs)-1].Last())
			}
		}
	}
}

// interrupts reports whether the fault kills the process of two exchanges, or fails its database, once the first has been processed and
// before the second has.
func (r *parsedRun) interrupts(f faults.Fault, first, second *history.Exchange) bool {
	i := r.exchangeIndexOf(*f.At)
	if i < 0 || f.Do != faults.Kill && f.Target().Server != faults.Postgres {
		return false
	}
	at, isProcessed := r.exchanges[i], f.At.Moment != faults.Before
	isAfterFirst := at.SentIndex > first.SentIndex || at == first && isProcessed
	isBeforeSecond := at.SentIndex < second.SentIndex || at == second && !isProcessed
	return at.Program() == first.Program() && isAfterFirst && isBeforeSecond
}

func (r *parsedRun) isInFirstStep(p faults.Point) bool {
	i := r.exchangeIndexOf(p)
	return i >= 0 && len(r.steps) > 0 && r.exchanges[i].SentIndex < r.steps[0].endIndex
}

// addSuspectOf prefers a fault at a commit, which can still be replayed after the fix.
func (d *cellBuilder) addSuspectOf(h eventpath.Hop) {
	if len(h.Outputs) == 0 {
		return
	}
	add := func(kind faults.Kind, e *history.Exchange, m faults.Moment, rank int) {
		if d.options.wantsFaultKind(kind) {
			d.addCell(faults.Fault{At: d.pointOnAnyReplica(e, m), Do: kind}, rank)
		}
	}
	output, claim := h.Outputs[0].Last(), lastChange(h.Input)
	isPublish := func(s eventpath.Step) bool { return s.Kind == eventpath.Publish }
	switch {
	case h.Kind == history.AppHop && slices.ContainsFunc(h.Outputs, isPublish): // a dual write, in either order
		add(faults.Kill, output, output.ProcessedMoment(), rankSuspect)
	case h.Kind == history.ConsumerHop && h.SettlesFirst():
		add(faults.Kill, output, faults.Before, rankSuspect)
	case h.Kind == history.RelayHop && !output.IsTwoWay(): // nobody confirms the publish, so it may even arrive after its mark
		add(faults.Cut, output, faults.Before, rankSuspect)
	case claim != nil && len(h.Settlement) == 0 && h.Kind == history.RelayHop: // the claim is the mark
		add(faults.Kill, claim, claim.ProcessedMoment(), rankSuspect)
	case claim != nil: // the claim may never end
		add(faults.Kill, claim, claim.ProcessedMoment(), rankLikely)
	}
}

// lastChange returns the end of the last step that commits a change, or nil.
func lastChange(steps []eventpath.Step) *history.Exchange {
	for _, s := range slices.Backward(steps) {
		if s.Changes != "" {
			return s.Last()
		}
	}
	return nil
}

// takeFirstCells splits off the cells that go before the slow ones: the suspects, one cell for each of [Options.FailedBefore], and
// the likely ones.
func takeFirstCells(cells []Cell, o Options) (first, rest []Cell) {
	rest = slices.Clone(cells)
	takeOne := func(matches func(Cell) bool) bool {
		i := slices.IndexFunc(rest, matches)
		if i >= 0 {
			first = append(first, rest[i])
			rest = slices.Delete(rest, i, i+1)
		}
		return i >= 0
	}
	for takeOne(Cell.IsSuspect) {
	}
	for _, f := range o.FailedBefore {
		if isAlike := func(c Cell) bool { return haveSameTarget(c.Fault, f) }; !slices.ContainsFunc(first, isAlike) {
			takeOne(isAlike)
		}
	}
	for takeOne(func(c Cell) bool { return c.Rank == rankLikely }) {
	}
	if o.Quick {
		takeOne(isFailedFirstPublish)
		takeOne(Cell.IsLongBrokerOutage)
	}
	return first, rest
}

// haveSameTarget ignores the order, the replica and the length of an outage, which a saved file states in its own way.
func haveSameTarget(a, b faults.Fault) bool {
	type target struct {
		kind      faults.Kind
		series    history.Series
		of        faults.Access
		moment    faults.Moment
		takesTime bool
	}
	targetOf := func(f faults.Fault) target {
		return target{f.Do, history.SeriesOf(*f.At), f.At.Of, f.At.Moment, f.For+f.Later > 0 || f.Lasts != ""}
	}
	return a.At != nil && b.At != nil && targetOf(a) == targetOf(b)
}
