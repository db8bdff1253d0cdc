package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// maxInFlightMessages is the maximum number of in-flight messages that get a cell for one kill.
const maxInFlightMessages = 8

// addKills adds the kills at exchange i. After a kill, only the state of the servers remains. So all kills between
// two messages that change a server are equivalent, and only one of these kills gets a cell.
func (d *cellBuilder) addKills(i int, e *history.Exchange) {
	for _, m := range e.Moments() {
		f := faults.Fault{At: d.run.faultPoint(e, m), Do: faults.Kill}
		processed := m == e.ProcessedMoment()
		switch {
		case e.IsRepeatedIdle():
			d.omitFault(f, ReasonIdle)
		case processed && e.N == 1, e.MayChangeServerState() && (processed || m == faults.Before && !d.wantsKillAtPreviousExchange(i)):
			d.addKillVariants(i, e, f)
		default:
			d.omitFault(f, ReasonEquivalent)
		}
	}
}

// addKillVariants adds a kill and its two variants. In the first variant, the dead process's Postgres backends
// stay alive with an open transaction. In the second variant, the messages in flight on the instance's other
// connections are lost.
func (d *cellBuilder) addKillVariants(i int, e *history.Exchange, f faults.Fault) {
	covered := d.isCoveredByNextExchange(i, faults.Kill)
	// A backend that stays alive keeps its locks. Each statement may take new locks, so a kill at the next
	// statement is not equivalent.
	if e.InstanceInTx && f.At.Moment != faults.Before && !(covered && e.TakesNoLock()) {
		lingering := f
		lingering.Then.Restart = faults.BackendsLinger
		d.addCell(lingering, rankLingeringKill)
	}
	if covered {
		d.omitFault(f, ReasonTransient)
		return
	}
	d.addCell(f, rankOfKill(e, d.run.exchanges[i+1:]))
	for _, lost := range d.run.messagesInFlight(e, f.At.Moment) {
		dropping := f
		dropping.Drop = []faults.Point{*d.run.faultPoint(lost, faults.Before)}
		if lost.Link == e.Link {
			d.omitFault(dropping, ReasonSecondConnection)
		} else {
			d.addCell(dropping, rankOfKillWithDroppedMessage(e, lost))
		}
	}
}

// wantsKillAtPreviousExchange reports whether the options select a kill at the instance's previous exchange that may change
// a server. That kill leaves the same state as a kill just before exchange i.
func (d *cellBuilder) wantsKillAtPreviousExchange(i int) bool {
	previous := d.run.exchanges[:i].Last(func(e *history.Exchange) bool {
		return e.Link.Instance == d.run.exchanges[i].Link.Instance && e.MayChangeServerState()
	})
	return previous != nil && d.wantsFaultAfterProcessing(previous, faults.Kill)
}

// isCoveredByNextExchange reports whether the fault at exchange i can be omitted, because the same fault at the
// instance's next exchange leaves the same state. If Postgres would roll back several consecutive statements, only
// the last statement gets a cell. By that statement, the process has taken the most values from database sequences
// and has done the most internal work.
func (d *cellBuilder) isCoveredByNextExchange(i int, kind faults.Kind) bool {
	e := d.run.exchanges[i]
	next := d.run.exchanges[i+1:].First(func(x *history.Exchange) bool { return x.Link.Instance == e.Link.Instance })
	if !e.IsUndoneByDisconnect() || next == nil {
		return false
	}
	newOrder := slices.ContainsFunc(d.run.traffic.View.Events[e.DoneIndex:next.DoneIndex], func(x history.Event) bool { return x.Call != nil })
	return !newOrder && next.IsUndoneByDisconnect() && (next.MayChangeServerState() || next.N == 1) && d.wantsFaultAfterProcessing(next, kind)
}

// messagesInFlight lists the messages that the server may not have received yet at a moment of the exchange. It
// looks at the instance's other connections. On each connection, it takes the messages that the instance sent
// after it last heard from the server. Dropping one of these messages also drops all later messages on its
// connection.
func (r *parsedRun) messagesInFlight(e *history.Exchange, m faults.Moment) (list history.Exchanges) {
	now := e.DoneIndex
	if m == faults.Before {
		now = e.SentIndex
	}
	lastHeard := map[int]int{} // by connection
	for _, x := range r.exchanges {
		if x.Link.Instance == e.Link.Instance && x.OneWay == nil && x.DoneIndex < now {
			lastHeard[x.Conn] = max(lastHeard[x.Conn], x.DoneIndex)
		}
	}
	for _, x := range r.exchanges {
		droppable := x.Link.Instance == e.Link.Instance && x.Conn != e.Conn && x.CanBeHeld() && !x.Label.IsConnectionSetup()
		if droppable && x.SentIndex < now && x.SentIndex > lastHeard[x.Conn] && len(list) < maxInFlightMessages {
			list = append(list, x)
		}
	}
	return list
}

// addKillsInSharedTransactions adds a kill at each of the app's exchanges with Postgres while the app processes
// two orders at once. It adds no kills if each order had its own transaction, because the overlap run covers that
// case.
func (d *cellBuilder) addKillsInSharedTransactions() {
	i := slices.IndexFunc(d.run.steps, func(s stepSpan) bool { return len(s.workload[0].Together) > 0 })
	if i < 1 || !d.options.wantsFaultKind(faults.Kill) || !d.run.mixesOrdersInOneTx(d.run.steps[i]) {
		return
	}
	both := d.run.steps[i]
	for i, e := range d.run.exchanges {
		if e.SentIndex >= both.startIndex && e.SentIndex < both.endIndex && e.IsBetween(faults.App, faults.Postgres) {
			d.addKills(i, e)
		}
	}
}

// mixesOrdersInOneTx reports whether the app wrote two orders in one transaction during the step. It looks for a
// transaction whose sequence of writes differs from that of every transaction before the step.
func (r *parsedRun) mixesOrdersInOneTx(step stepSpan) bool {
	type transaction struct {
		start  int // the history index of the transaction's first write
		writes label.Label
	}
	open, usual := map[int]*transaction{}, map[label.Label]bool{}
	for _, e := range r.exchanges {
		if !e.IsBetween(faults.App, faults.Postgres) {
			continue
		}
		if e.Writes() {
			if open[e.Conn] == nil {
				open[e.Conn] = &transaction{start: e.SentIndex}
			}
			open[e.Conn].writes += e.Label.WithoutIdle() + "; "
		}
		if tx := open[e.Conn]; tx != nil && !e.InTx {
			delete(open, e.Conn)
			if tx.start < step.startIndex {
				usual[tx.writes] = true
			} else if tx.start < step.endIndex && !usual[tx.writes] {
				return true
			}
		}
	}
	return false
}
