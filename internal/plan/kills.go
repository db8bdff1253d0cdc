package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// kills derives the cells of a kill. All that a kill leaves is what the servers
// have received: of the moments between two messages that a server acts on,
// one stands for all.
func (d *deriver) kills(i int, e exchange) {
	representative := e.processed()
	for _, m := range e.moments() {
		f := faults.Fault{At: d.point(e, m), Do: faults.Kill}
		switch {
		case e.idle() && e.n > 1:
			d.skip(f, ReasonIdle)
		case !e.acts() && !(e.n == 1 && m == representative):
			d.skip(f, ReasonEquivalent)
		case m == representative || m == faults.Before && !d.visitsBefore(i):
			d.kill(i, e, f)
		default:
			d.skip(f, ReasonEquivalent)
		}
	}
}

// acts reports whether a server may be in another state after the exchange. What it streams leaves nothing on it.
func (e exchange) acts() bool { return !e.idle() && !setup(e.label) && e.label != "xlogdata" }

// kill adds a kill, and its variants: with the messages in flight on the
// instance's other connections dropped, and with the dead process's backends
// lingering where they hold a transaction open.
func (d *deriver) kill(i int, e exchange, f faults.Fault) {
	superseded := d.superseded(i, faults.Kill)
	// Backends that linger keep the locks of each statement.
	if e.inTransaction && f.At.Moment != faults.Before && !(superseded && e.lockless()) {
		lingering := f
		lingering.Then.Restart = faults.BackendsLinger
		d.add(lingering, rankLinger)
	}
	if superseded {
		d.skip(f, ReasonTransient)
		return
	}
	d.add(f, d.rankKill(i, e))
	for _, lost := range d.inFlight(e, f.At.Moment) {
		dropped := f
		dropped.Drop = []faults.Point{*d.point(lost, faults.Before)}
		if lost.link == e.link {
			d.skip(dropped, ReasonBeside)
		} else {
			d.add(dropped, e.rankDrop(lost))
		}
	}
}

// visitsBefore reports whether the state before exchange i is that of another cell: it is
// what the exchange before it of the same instance leaves that acts on a server, where
// there is one, and where it is asked for.
func (d *deriver) visitsBefore(i int) bool {
	for _, e := range slices.Backward(d.all[:i]) {
		if e.link.Instance == d.all[i].link.Instance && e.acts() {
			return d.asked(e, faults.Kill)
		}
	}
	return false
}

// inFlight lists the messages that may not have arrived when the fault strikes:
// on each of the instance's other connections, what the client sent after it
// last heard from that server. Dropping one message drops all that follow it on
// its connection, so each stands for one prefix.
func (d *deriver) inFlight(e exchange, m faults.Moment) []exchange {
	const bound = 8
	moment := e.done
	if m == faults.Before {
		moment = e.sent
	}
	heard := map[int]int{}
	for _, x := range d.all {
		if x.link.Instance == e.link.Instance && x.shape != oneWay && x.done < moment {
			heard[x.conn] = max(heard[x.conn], x.done)
		}
	}
	var list []exchange
	for _, x := range d.all {
		if x.link.Instance != e.link.Instance || x.conn == e.conn || x.shape == push || setup(x.label) || x.blind {
			continue
		}
		if x.sent < moment && x.sent > heard[x.conn] && len(list) < bound {
			list = append(list, x)
		}
	}
	return list
}
