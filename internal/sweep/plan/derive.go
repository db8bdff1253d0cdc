package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// maxOccurrences limits how many repetitions of the same exchange get cells. The limit applies per order. The last
// repetition always gets cells too.
const maxOccurrences = 16

// cellBuilder decides which faults at the exchanges of one run become cells. It collects the cells and the omitted
// faults.
type cellBuilder struct {
	run     *parsedRun
	options Options

	cells        []Cell
	omittedCells []OmittedCell
	// isCell says whether a fault is in the list cells, and isOmitted says whether it is in omittedCells. The key
	// of both maps is the fault's text.
	isCell, isOmitted map[string]bool
	// reasonAlreadyCovered explains why the current exchange needs no cell of its own. It is empty if no other cell
	// covers the exchange.
	reasonAlreadyCovered string
}

func newCellBuilder(run *parsedRun, o Options) *cellBuilder {
	return &cellBuilder{run: run, options: o, isCell: map[string]bool{}, isOmitted: map[string]bool{}}
}

// ExchangeCells returns the cells for the exchanges of one recording, sorted by rank, and the omitted cells. It is
// one step of [New], exported for the tests.
func ExchangeCells(rec Recording, o Options) ([]Cell, []OmittedCell) {
	return exchangeCells(parseForOptions(rec, o), o)
}

func exchangeCells(run *parsedRun, o Options) ([]Cell, []OmittedCell) {
	d, which := newCellBuilder(run, o), CellsOfRun(run.Name)
	switch which {
	case AtEachExchange:
		d.addCellsForEachExchange()
		d.addCommitRaces()
	case InSharedTransactions:
		d.addKillsInSharedTransactions()
	}
	d.omitAlikeCells()
	d.holdRelaysOfBatch()
	SortByRank(d.cells)
	// Two exchanges may have the same label and number. If one of them has a cell, do not list the other as
	// omitted.
	return d.cells, slices.DeleteFunc(d.omittedCells, func(o OmittedCell) bool { return d.isCell[o.Fault.String()] })
}

// addCellsForEachExchange adds the kills and the broken connections at each exchange.
func (d *cellBuilder) addCellsForEachExchange() {
	overlapStart, sameState, linkFaults := d.run.overlapStartIndex(), d.findSameStateExchanges(), faults.KindsWhere(breaksLink)
	for i, e := range d.run.exchanges {
		switch {
		case isSetupCoveredByStepwiseRun(d.run.Name, e):
			d.reasonAlreadyCovered = ReasonSameSetup
		case d.run.Name == RunReplicas && !e.Link.Is(faults.Relay):
			d.reasonAlreadyCovered = ReasonNotARelay
		case e.SentIndex < overlapStart:
			d.reasonAlreadyCovered = ReasonBeforeOverlap
		case sameState[i]:
			d.reasonAlreadyCovered = ReasonSameState
		case d.isCoveredByFirstInstance(e):
			d.reasonAlreadyCovered = ReasonFurtherInstance
		}
		if d.options.wantsFaultKind(faults.Kill) {
			d.addKills(i, e)
		}
		if d.options.HasSingleOrder && e.Link.Is(faults.App) && d.reasonAlreadyCovered == ReasonBeforeOverlap {
			d.reasonAlreadyCovered = ""
		}
		for _, kind := range linkFaults {
			if d.options.wantsFaultKind(kind) {
				d.addConnectionBreaks(kind, i, e)
			}
		}
		d.reasonAlreadyCovered = ""
	}
}

// addCell adds a cell for a fault. The argument holds lists extra faults that the cell's scenario needs.
func (d *cellBuilder) addCell(f faults.Fault, rank int, holds ...faults.Fault) {
	// Keep the first kill after which the dead process's Postgres backends stay alive. No other cell restarts a
	// relay while the dead process's transaction is still open.
	firstLingeringKill := d.reasonAlreadyCovered == ReasonSameState && f.Then.Restart != "" && f.At.N == 1
	switch key := f.String(); {
	case !d.options.wantsPoint(f):
	case d.reasonAlreadyCovered != "" && !firstLingeringKill && !d.options.IncludeOmitted:
		d.omitFault(f, d.reasonAlreadyCovered)
	case !d.isCell[key]: // add only one cell if several replicas have the same point
		d.isCell[key] = true
		s := d.run.Scenario
		s.Faults = slices.Concat(holds, s.Faults, []faults.Fault{f})
		d.cells = append(d.cells, Cell{RunName: d.run.Name, Fault: f, Scenario: s, Rank: rank, ServesOrder: d.run.servesOrder(*f.At)})
	}
}

// omitFault records that a fault gets no cell, and why. With [Options.IncludeOmitted], the fault becomes a cell
// with the lowest priority instead.
func (d *cellBuilder) omitFault(f faults.Fault, reason string) {
	switch key := f.String(); {
	case d.options.IncludeOmitted:
		d.addCell(f, rankOmitted)
	case d.options.wantsPoint(f) && !d.isOmitted[key]:
		d.isOmitted[key] = true
		d.omittedCells = append(d.omittedCells, OmittedCell{d.run.Name, f, reason})
	}
}

// wantsFaultAfterProcessing reports whether the options select the fault that fires when the server has processed the exchange.
func (d *cellBuilder) wantsFaultAfterProcessing(e *history.Exchange, kind faults.Kind) bool {
	return d.options.wantsPoint(faults.Fault{At: d.run.faultPoint(e, e.ProcessedMoment()), Do: kind})
}

// isSetupCoveredByStepwiseRun reports whether the exchange only sets up a connection, in the same way as in the stepwise
// run and while the tables are empty.
func isSetupCoveredByStepwiseRun(run string, e *history.Exchange) bool {
	// The relays of the batch run are an exception, because they start after the orders were placed.
	switch {
	case !e.Label.IsConnectionSetup():
		return false
	case run == RunBatch:
		return !e.Link.Is(faults.Relay)
	}
	return run == RunReplicas || run == RunOverlap && e.IsOf(faults.Consumer)
}

// isCoveredByFirstInstance reports whether the exchange is the session setup or the first idle poll of a further
// instance, and the options select the same exchange of the role's first instance.
func (d *cellBuilder) isCoveredByFirstInstance(e *history.Exchange) bool {
	p := d.run.faultPoint(e, e.ProcessedMoment())
	first := *p
	first.Link.Index, first.N = min(p.Link.Index, 0), 1 // faults.Any is negative, and stays
	isOfStartup := (isSessionSetup(e) || e.IsIdle()) && e.N == 1
	if !d.options.OmitsAlikeCells || !isOfStartup || first == *p {
		return false
	}
	return d.run.exchangeIndexOf(first) >= 0 && d.options.wantsPoint(faults.Fault{At: &first})
}

// findSameStateExchanges returns the indexes of the exchanges that need no cells, because the servers and the
// process are in the same state as at another exchange. It returns none if [Options.PointFilter] is set.
func (d *cellBuilder) findSameStateExchanges() map[int]bool {
	same := map[int]bool{}
	if d.options.PointFilter != "" {
		return same
	}
	var calls, placements []int // indexes into the history
	for _, e := range d.run.traffic.View.Calls {
		calls = append(calls, d.run.traffic.View.IndexOf(e))
		if e.Call.Op == history.OpPlace {
			placements = append(placements, d.run.traffic.View.IndexOf(e))
		}
	}
	type seriesOfCall struct {
		series history.Series
		call   int
	}
	seen := map[seriesOfCall][]int{}
	for i, e := range d.run.exchanges {
		// Before its second order, the batch run is identical to the stepwise run. Only the relays differ, because
		// they start later.
		if d.run.Name == RunBatch && !e.Link.Is(faults.Relay) {
			same[i] = len(placements) < 2 || e.DoneIndex < placements[1] && d.run.publisherRole != faults.App
		}
		call, _ := slices.BinarySearch(calls, e.SentIndex)
		key := seriesOfCall{e.SeriesOfHop(), call}
		if before := seen[key]; len(before) > maxOccurrences {
			same[before[len(before)-1]] = true
		}
		seen[key] = append(seen[key], i)
	}
	return same
}

// breaksLink reports whether a kind of fault makes a link fail and is quick enough to try at every exchange.
// A kind that needs a duration gets its cells from the catalogue, which has all durations.
func breaksLink(t faults.Traits) bool {
	return t.ActsOn == faults.ALink && !t.OnlyReorders && !t.NeedsRefusal && !t.Slow && t.For != faults.Required
}

// addConnectionBreaks adds the cells in which the connection of exchange i breaks. The client process survives, so
// each moment of the exchange tests a different part of the client's error handling.
func (d *cellBuilder) addConnectionBreaks(kind faults.Kind, i int, e *history.Exchange) {
	for _, m := range e.Moments() {
		f := faults.Fault{At: d.run.faultPoint(e, m), Do: kind}
		isCutBefore := m == faults.Before && kind == faults.Cut
		failsConnect := isCutBefore && e.Kind == label.KindConnect && e.IsTwoWay()
		switch {
		case e.IsRepeatedIdle():
			d.omitFault(f, ReasonIdle)
		case isSessionSetup(e) && e.N > 1:
			d.omitFault(f, ReasonSetup)
		case m == faults.After && e.InTx && d.wantsFaultAtNextRequest(kind, i):
			d.omitFault(f, ReasonNextRequest)
		case isCutBefore && e.IsUndoneByDisconnect() && d.wantsFaultAfterProcessing(e, kind):
			d.omitFault(f, ReasonTransient)
		case failsConnect && d.options.OmitsAlikeCells && d.wantsFaultAfterProcessing(e, kind):
			d.omitFault(f, ReasonFailedConnect)
		default:
			d.addCell(f, rankOfConnectionBreak(e, m))
		}
	}
}

// wantsFaultAtNextRequest reports whether the options select the fault before the next exchange on the connection of exchange i.
func (d *cellBuilder) wantsFaultAtNextRequest(kind faults.Kind, i int) bool {
	next := d.run.exchanges[i+1:].First(func(e *history.Exchange) bool { return e.Conn == d.run.exchanges[i].Conn })
	if next == nil {
		return d.options.PointFilter == ""
	}
	return d.options.wantsPoint(faults.Fault{At: d.run.faultPoint(next, next.Moments()[0]), Do: kind})
}
