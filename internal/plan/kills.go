package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// maxInFlight limits how many messages in flight get a cell for one kill.
const maxInFlight = 8

// addKills adds the kills at exchange i. A kill leaves only what the servers have received. So all
// moments between two messages that change a server are equivalent, and one of them gets a cell.
func (d *deriver) addKills(i int, e traffic.Exchange) {
	for _, m := range e.Moments() {
		f := faults.Fault{At: d.run.point(e, m), Do: faults.Kill}
		processed := m == e.ProcessedMoment()
		switch {
		case e.IsRepeatedPoll():
			d.omit(f, ReasonIdle)
		case processed && e.N == 1, e.MayChangeServer() && (processed || m == faults.Before && !d.wantsPreviousKill(i)):
			d.addKillVariants(i, e, f)
		default:
			d.omit(f, ReasonEquivalent)
		}
	}
}

// addKillVariants adds a kill and its two variants. In one, the dead process's backends linger with
// an open transaction. In the other, messages in flight on the instance's other connections are lost.
func (d *deriver) addKillVariants(i int, e traffic.Exchange, f faults.Fault) {
	covered := d.coveredByNext(i, faults.Kill)
	// Lingering backends keep the locks of each statement, so the next statement does not cover this one.
	if e.InstanceInTx && f.At.Moment != faults.Before && !(covered && e.TakesNoLock()) {
		lingering := f
		lingering.Then.Restart = faults.BackendsLinger
		d.add(lingering, rankLingeringKill)
	}
	if covered {
		d.omit(f, ReasonTransient)
		return
	}
	d.add(f, rankOfKill(e, d.run.exchanges[i+1:]))
	for _, lost := range d.run.inFlight(e, f.At.Moment) {
		dropping := f
		dropping.Drop = []faults.Point{*d.run.point(lost, faults.Before)}
		if lost.Link == e.Link {
			d.omit(dropping, ReasonSecondConnection)
		} else {
			d.add(dropping, rankOfDrop(e, lost))
		}
	}
}

// wantsPreviousKill reports whether the options select the kill at the instance's last exchange
// before i that may change a server. That kill leaves the same state as one just before exchange i.
func (d *deriver) wantsPreviousKill(i int) bool {
	previous := d.run.exchanges[:i].Last(func(e traffic.Exchange) bool {
		return e.Link.Instance == d.run.exchanges[i].Link.Instance && e.MayChangeServer()
	})
	return previous != nil && d.wantsProcessed(*previous, faults.Kill)
}

// coveredByNext reports whether the fault at the instance's next exchange has a cell and leaves the
// same state as at exchange i. Of several transient exchanges in a row, the last one gets the cell.
// By then the process has used the most sequence numbers, and done the most work that the wire does not show.
func (d *deriver) coveredByNext(i int, kind faults.Kind) bool {
	e := d.run.exchanges[i]
	next := d.run.exchanges[i+1:].First(func(x traffic.Exchange) bool { return x.Link.Instance == e.Link.Instance })
	if !e.Transient() || next == nil {
		return false
	}
	newOrder := slices.ContainsFunc(d.run.traffic.View.Events[e.Done:next.Done], func(x history.Event) bool { return x.Call != nil })
	return !newOrder && next.Transient() && (next.MayChangeServer() || next.N == 1) && d.wantsProcessed(*next, kind)
}

// inFlight lists the messages that may not have arrived at a moment of the exchange. These are the
// messages that the instance sent on another connection after it last heard from the server there.
// To drop one of them also drops all later messages on its connection.
func (r *parsedRun) inFlight(e traffic.Exchange, m faults.Moment) (list traffic.List) {
	now := e.Done
	if m == faults.Before {
		now = e.Sent
	}
	lastHeard := map[int]int{} // by connection
	for _, x := range r.exchanges {
		if x.Link.Instance == e.Link.Instance && x.Shape != traffic.OneWay && x.Done < now {
			lastHeard[x.Conn] = max(lastHeard[x.Conn], x.Done)
		}
	}
	for _, x := range r.exchanges {
		droppable := x.Link.Instance == e.Link.Instance && x.Conn != e.Conn && x.Holdable() && !x.Label.IsSetup()
		if droppable && x.Sent < now && x.Sent > lastHeard[x.Conn] && len(list) < maxInFlight {
			list = append(list, x)
		}
	}
	return list
}
