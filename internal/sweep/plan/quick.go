package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// The quick plan has a few cells of the kinds that catch most known bugs; docs/guides/quick.md lists the kinds.
// Process starts are the cost that counts. So most cells strike the second order, for which no process must be new,
// and a process is killed only after a change that outlives it.

const (
	// maxQuickKills is the largest number of kills of one role in the quick plan, unless more are on the event's path.
	maxQuickKills = 6
	// maxQuickCuts is the same limit for cuts.
	maxQuickCuts = 24
	// maxQuickFirstUses is the limit for the reads of one role that only a new process makes. Each costs a start.
	maxQuickFirstUses = 2
	// maxQuickSecondFaults is the largest number of second faults after the cut at the first publish.
	maxQuickSecondFaults = 5
)

// QuickFaults returns the kinds of fault that the quick plan has.
func QuickFaults() []faults.Kind {
	return []faults.Kind{faults.Kill, faults.Cut, faults.Refuse, faults.Stop, faults.KillChild, faults.HangUp, faults.Lag}
}

// quickPlan returns the quick plan's cells for one run. The argument whole is the whole sweep's plan for that run.
func quickPlan(run *parsedRun, whole RunPlan, o Options) RunPlan {
	d, destinations := newCellBuilder(run, o), newAnchorLocator(run, o).atEachDestination()
	switch run.Name {
	case RunStepwise:
		for _, at := range destinations {
			d.addQuickCellsAtPublish(at.publishes(), 0)
		}
		d.addQuickCutAtSubscription()
		d.addQuickCellsOfEachOrder()
		d.addQuickCutsAtFirstUse()
		d.addQuickStopsAtWork()
		d.addRefusals(refusalChooser{run, o}.forQuickPlan()...)
	case RunBatch:
		// In the middle of a batch, one event is out before the fault, and one more is waiting.
		for _, at := range destinations {
			publishes := at.publishes()
			d.addQuickCellsAtPublish(publishes, len(publishes)/2)
			if len(publishes) > 1 { // a client that connects again by itself hides the cut from the relay's code
				d.addLikeliestRefusal(publishes[len(publishes)/2])
			}
		}
		d.addQuickCutAtFirstAck()
	}
	d.omitAlikeCells()
	d.holdRelaysOfBatch()
	placeOneOrderForSecondFaults(d.cells)
	SortByRank(d.cells)
	cells := withSuspectsFirst(append(quickCatalogueCells(whole.Cells), d.cells...), run, o)
	isQuick := map[string]bool{}
	for _, c := range cells {
		isQuick[c.String()] = true
	}
	left := slices.DeleteFunc(slices.Clone(whole.Cells), func(c Cell) bool { return isQuick[c.String()] })
	return RunPlan{Recording: whole.Recording, Cells: cells, ExtendedScenario: whole.ExtendedScenario, CellsLeft: len(left)}
}

// placeOneOrderForSecondFaults removes the later orders from the cell that gets second faults. The claim of a later order may have
// the label of the change that records the failure, and timing would decide which of the two a second fault hits.
func placeOneOrderForSecondFaults(cells []Cell) {
	for i, c := range cells {
		if isFailedFirstPublish(c) {
			cells[i].Scenario.Workload = c.Scenario.Workload[:1:1]
		}
	}
}

// quickCatalogueCells returns the cells of the catalogue that belong to the quick plan. That is the first one of most rows.
func quickCatalogueCells(all []Cell) (cells []Cell) {
	for _, row := range Catalogue() {
		own := slices.DeleteFunc(slices.Clone(all), func(c Cell) bool { return !row.IsQuick || c.CatalogueRowName != row.Name })
		if !row.HasAllCellsInQuick {
			own = withFirstCellOfEachSender(firstCellOfEachConsumer(own), own)
		}
		for i := range own {
			if row.HasOneOrderInQuick {
				own[i].Scenario.Workload = own[i].Scenario.Workload[:1:1]
			}
		}
		cells = append(cells, own...)
	}
	return cells
}

// pointOnAnyReplica returns the point for a moment of an exchange. Timing decides which instance of a role gets an
// order, so the point matches whichever does.
func (d *cellBuilder) pointOnAnyReplica(e *history.Exchange, m faults.Moment) *faults.Point {
	return e.Point(m, d.run.hasReplicas[e.Process()])
}

// addQuickCut adds a cut at a moment of an exchange, if the options select cuts.
func (d *cellBuilder) addQuickCut(e *history.Exchange, m faults.Moment) {
	if d.options.wantsFaultKind(faults.Cut) {
		d.addCell(faults.Fault{At: d.pointOnAnyReplica(e, m), Do: faults.Cut}, rankOfConnectionBreak(e, m))
	}
}

// addQuickKill adds a kill just after the server has processed an exchange, if the options select kills.
func (d *cellBuilder) addQuickKill(e *history.Exchange) {
	if d.options.wantsFaultKind(faults.Kill) {
		at := d.pointOnAnyReplica(e, e.ProcessedMoment())
		d.addCell(faults.Fault{At: at, Do: faults.Kill}, rankOfKill(e, d.run.exchanges[d.run.exchangeIndexOf(*at)+1:]))
	}
}

// addQuickCellsAtPublish adds a cut that makes one publish fail, and a kill that makes it a duplicate.
func (d *cellBuilder) addQuickCellsAtPublish(publishes history.Exchanges, index int) {
	if index < len(publishes) {
		d.addQuickKill(d.run.exchangeThatMakesLasting(publishes[index]))
		d.addQuickCut(publishes[index], publishes[index].Moments()[0])
	}
}

// exchangeThatMakesLasting returns the end of the transaction in which a handler writes its effect, or else e itself.
func (r *parsedRun) exchangeThatMakesLasting(e *history.Exchange) *history.Exchange {
	end := r.exchanges.First(func(x *history.Exchange) bool { return x.Conn == e.Conn && x.SentIndex > e.SentIndex && x.EndsTx() })
	if e.WritesEffect && e.InTx && end != nil {
		return end
	}
	return e
}

// addQuickCutAtFirstAck makes each consumer get a duplicate after later events. One that remembers only its last event applies
// that duplicate again.
func (d *cellBuilder) addQuickCutAtFirstAck() {
	hasCut := map[faults.Role]bool{}
	for _, e := range d.run.exchanges {
		if e.IsBetween(faults.Consumer, faults.Broker) && e.Kind == label.KindAck && !hasCut[e.Program()] {
			hasCut[e.Program()] = true
			d.addQuickCut(e, e.Moments()[0])
		}
	}
}

// addQuickCutAtSubscription adds a cut at the request with which the publisher asks Postgres to tell it of new rows.
// A publisher that does not ask again never learns of an order.
func (d *cellBuilder) addQuickCutAtSubscription() {
	if e := d.run.exchanges.First(func(e *history.Exchange) bool {
		return e.IsBetween(d.run.publisherRole, faults.Postgres) && (e.Kind == label.KindListen || e.Kind == label.KindStartReplication)
	}); e != nil {
		d.addQuickCut(e, e.Moments()[0])
	}
}

// addQuickCellsOfEachOrder adds cuts and kills at the exchanges that every order causes. The limits never drop a cell on
// the event's path.
func (d *cellBuilder) addQuickCellsOfEachOrder() {
	earlierCount := len(d.cells)
	exchanges, isOnPath := d.run.exchangesOfOneOrderAndPath()
	// The limits must not drop the lasting changes, so these come first.
	lasting := slices.DeleteFunc(slices.Clone(exchanges), func(e *history.Exchange) bool { return !makesLastingChange(e) })
	others := slices.DeleteFunc(exchanges, makesLastingChange)
	// The first order already has the kill at an order's first publish.
	firstPublish := slices.IndexFunc(lasting, func(e *history.Exchange) bool { return e.IsOf(d.run.publisherRole) && e.Kind == label.KindPublish })
	kills, cuts := map[faults.Role]int{}, map[faults.Role]int{}
	addCut := func(e *history.Exchange, m faults.Moment) {
		if cuts[e.Program()]++; isOnPath[e] || cuts[e.Program()] <= maxQuickCuts {
			d.addQuickCut(e, m)
		}
	}
	for i, e := range lasting {
		if kills[e.Program()]++; (isOnPath[e] || kills[e.Program()] <= maxQuickKills) && i != firstPublish {
			d.addQuickKill(e)
		}
		// The client must handle a change that failed, one that it cannot be sure of, and a connection that breaks
		// before the next request.
		for _, m := range e.Moments() {
			addCut(e, m)
		}
	}
	lastingCount := len(d.cells)
	for _, e := range others {
		addCut(e, e.ProcessedMoment())
	}
	if d.options.HasSingleOrder { // one order does not show which reads belong to the first use of a connection
		d.markCellsThatMayNotRecur(d.cells[lastingCount:])
	}
	d.markCellsOffPath(d.cells[earlierCount:], isOnPath)
}

// addQuickCutsAtFirstUse cuts the reads of the target's own tables that only the first order causes. They fill a cache, which may keep
// what an error has left.
func (d *cellBuilder) addQuickCutsAtFirstUse() {
	countByRole := map[faults.Role]int{}
	for _, e := range d.run.readsOfFirstOrderOnly() {
		at := len(d.cells)
		if countByRole[e.Program()]++; countByRole[e.Program()] <= maxQuickFirstUses {
			d.addQuickCut(e, e.ProcessedMoment())
		}
		if len(d.cells) > at {
			d.cells[at].MayNotRecur, d.cells[at].NeedsNewProcess, d.cells[at].IsOffPath = true, true, true
		}
	}
}

// readsOfFirstOrderOnly returns the reads that come once in a run of several orders, after its first request and before its second.
func (r *parsedRun) readsOfFirstOrderOnly() history.Exchanges {
	if len(r.steps) < 2 {
		return nil
	}
	seriesOf := func(e *history.Exchange) history.Series {
		return history.Series{Role: e.Program(), Server: e.Link.Server, Label: e.Label.WithoutIdle()}
	}
	countBySeries := map[history.Series]int{}
	for _, e := range r.exchanges {
		countBySeries[seriesOf(e)]++
	}
	return lists.Keep(r.exchanges, func(e *history.Exchange) bool {
		return countBySeries[seriesOf(e)] == 1 && r.stepOf(e) == 0 && e.Label.ReadsOwnTable()
	})
}

// markCellsOffPath sets [Cell.IsOffPath]. A statement is on the path if the end of its transaction is.
func (d *cellBuilder) markCellsOffPath(cells []Cell, isOnPath map[*history.Exchange]bool) {
	for i, c := range cells {
		e := d.run.exchanges[d.run.exchangeIndexOf(*c.Fault.At)]
		end := e.EndOfTransaction()
		isInTransactionOfPath := e.RunsInTx() && end != nil && isOnPath[d.run.completedExchange(end)]
		cells[i].IsOffPath = !isOnPath[e] && !isInTransactionOfPath
	}
}

// makesLastingChange reports whether an exchange changes a server in a way that outlives the client's death.
func makesLastingChange(e *history.Exchange) bool {
	return e.CommitsWork || e.HasVisibleEffect() && !e.InTx && e.Kind != label.KindRollback
}

// exchangesOfOneOrder returns the exchanges that a run makes for one order, see [indexOfTypicalOrder].
// It counts the exchanges of each kind instead of looking at their times, so that the result does not depend on the speed of the machine.
//
// A kind with fewer exchanges than orders belongs to the start or to a timer, and is left out. So are
// the confirmations on a replication stream, which most clients send on a timer. A read that finds nothing counts,
// such as a check for a duplicate, unless the role also makes it before the first order, as it does with a poll.
//
// The result has one exchange of each kind. The publisher has up to two, because a claim and a mark may be of one
// kind, and an order may have two events. So have a consumer's calls.
func (r *parsedRun) exchangesOfOneOrder() (list history.Exchanges) {
	ofKind, isPoll := map[history.Series]history.Exchanges{}, map[history.Series]bool{}
	for i, e := range r.exchanges {
		kind := r.seriesAt(i)
		switch {
		case len(r.steps) == 0 || e.DoneIndex < r.steps[0].startIndex:
			isPoll[kind] = e.IsIdle()
		case e.IsWork() && e.Kind != label.KindStatus, e.IsIdle() && e.Kind == label.KindSelect && !isPoll[kind]:
			ofKind[kind] = append(ofKind[kind], e)
		}
	}
	placed, _ := r.Scenario.Orders()
	for kind, all := range ofKind {
		perOrder, limit := len(all)/len(placed), 1
		if kind.Role == r.publisherRole || all[0].IsCall() {
			limit = 2
		}
		slices.SortFunc(all, history.CompareBySendTime) // timing decides which of two connections gets its reply first
		if all[len(all)-1].DoneIndex < r.steps[min(indexOfTypicalOrder(len(placed)), len(r.steps)-1)].startIndex {
			continue // a driver has asked several times for the first order only, as it does to fill a cache
		}
		all = all[perOrder*indexOfTypicalOrder(len(placed)):]
		list = append(list, all[:min(perOrder, limit)]...)
	}
	slices.SortFunc(list, history.CompareBySendTime)
	return list
}

// QuickFirstFaultCells returns the one cell of the quick plan that gets second faults: the cut at the first publish.
func QuickFirstFaultCells(cells []Cell) []Cell {
	return slices.DeleteFunc(slices.Clone(cells), func(c Cell) bool { return !isFailedFirstPublish(c) })
}

// QuickRecoveryCells returns the quick plan's second faults after a publish has failed. The retry fails too, and a kill
// and a cut strike each change with which the publisher records the failure. A role that repairs the failure is also killed.
func QuickRecoveryCells(rec Recording) []Cell {
	run := parseRecording(rec)
	_, firedAt, _ := run.firstFiredFault()
	retry := run.indexOfRetry(run.Scenario.Faults[0].At, firedAt)
	cells := slices.DeleteFunc(RecoveryCells(rec, len(run.exchanges)), func(c Cell) bool {
		i := run.exchangeIndexOf(*c.Fault.At)
		isOfOtherRole := c.Fault.At.Link.Role != run.Scenario.Faults[0].At.Link.Role
		failsRetry := isOfOtherRole || c.Fault.Do == faults.Cut && label.KindOf(c.Fault.At.Label) == label.KindPublish
		return !failsRetry && (i < 0 || i >= retry || run.exchanges[i].Link.Server != faults.Postgres || !makesLastingChange(run.exchanges[i]))
	})
	return cells[:min(len(cells), maxQuickSecondFaults)]
}
