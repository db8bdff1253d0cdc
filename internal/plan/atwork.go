package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// takeover is how much longer than a lease a pause is: the time in which another instance takes the work.
	takeover = 2 * time.Second
	// callsMost is how many calls on one link a silence meets, and how many of a consumer's writes a pause and a stop.
	callsMost = 16
	// followedOrders is how many orders these cells place at least. A role that has ended its work for good,
	// or is overtaken, shows it only by the orders that follow.
	followedOrders = 3
)

// AtWork derives the cells of silence, pause and stop, and a kill whose sessions outlive it. Each takes seconds, so there are a few for each
// role and link, at its first order, and not one for each exchange.
func AtWork(rec Recording, o Options) []Cell {
	if rec.Run.Name != RunStepwise && rec.Run.Name != RunReplicas && rec.Run.Name != RunBatch {
		return nil
	}
	d := newDeriver(rec, o)
	slices.SortFunc(d.all, func(a, b exchange) int { return a.sent - b.sent }) // whichever is answered first
	if placed, aborted := rec.Run.Scenario.Orders(); len(placed) < followedOrders {
		d.rec.Run.Scenario.Workload = workload(Shape{Orders: followedOrders, Aborts: len(aborted) > 0})
	}
	stepwise := rec.Run.Name == RunStepwise
	lingered := map[string]bool{}
	for _, p := range d.holding() {
		// A session may hold a lock or a slot outside any transaction, and the wire does not always show that.
		if o.wants(faults.Kill) && stepwise && !lingered[p.Link.Role] {
			lingered[p.Link.Role] = true
			d.add(faults.Fault{At: p, Do: faults.Kill, Then: faults.Then{Restart: faults.BackendsLinger}}, rankLinger)
		}
		if o.wants(faults.Pause) && (stepwise || rec.Run.Name == RunReplicas && p.Link.Role == "relay") {
			d.add(faults.Fault{At: p, Do: faults.Pause, For: min(o.Leases[p.Link.Role]+takeover, faults.ForMost)}, rankBetween)
		}
		// In the batch run the signal meets a role that has more events at hand than the one it works on.
		// A relay that reads a slot takes a batch from before its start by other code.
		if o.wants(faults.Stop) && (rec.Run.Name == RunBatch || stepwise && streams(d.all) && p.Link.Server == faults.Broker) {
			d.add(faults.Fault{At: p, Do: faults.Stop}, rankBetween)
		}
	}
	if o.wants(faults.Silence) && stepwise {
		for _, e := range d.firstWork(stretches(rec)) {
			d.add(faults.Fault{At: d.anyones(e, e.processed()), Do: faults.Silence}, rankBetween)
			if next := nextOrder(rec); next != nil && keepsOpen(rec.History, e.link) {
				d.add(faults.Fault{At: next, Do: faults.Silence, On: e.link}, rankBetween)
			}
		}
	}
	d.putLast()
	return d.cells
}

// putLast leaves one early cell to each fault and role: in the others most jobs of a sweep would wait
// while likelier cells have not had their turn. Of a silence it is one of Postgres, whose clients have no
// heartbeats.
func (d *deriver) putLast() {
	early := map[string]bool{}
	for i := range d.cells {
		c := &d.cells[i]
		on := c.Fault.Target()
		kind := string(c.Fault.Do) + " " + on.Role
		c.Last = early[kind] || on.Role == "app" && d.publisher != "app" || c.Fault.Do == faults.Silence && on.Server != faults.Postgres
		early[kind] = early[kind] || !c.Last
	}
}

// anyones is a point that any replica of the role may come to.
func (d *deriver) anyones(e exchange, m faults.Moment) *faults.Point {
	return e.point(m, slices.ContainsFunc(d.all, func(x exchange) bool { return x.link.Role == e.link.Role && x.link.Index > 0 }))
}

// holding are the points at which a role has taken an event and is not done with it: on both sides of
// the first publish, and before a consumer's first writes.
func (d *deriver) holding() (points []*faults.Point) {
	var published, delivered bool
	var writes []string
	for _, e := range d.all {
		switch {
		case e.publishes(d.publisher) && !published:
			published = true
			points = append(points, d.anyones(e, e.moments()[0]), d.anyones(e, e.processed()))
		case e.link.Role != "consumer":
		case d.carries(e):
			delivered = true
		case delivered && e.link.Server == faults.Postgres && e.effect() && len(writes) < callsMost && !slices.Contains(writes, e.label):
			writes = append(writes, e.label)
			points = append(points, d.anyones(e, e.moments()[0]))
		}
	}
	return points
}

// carries reports whether the exchange has an event in it.
func (d *deriver) carries(e exchange) bool {
	return len(d.rec.History[e.sent].Wire.Carried())+len(d.rec.History[e.done].Wire.Carried()) > 0
}

// firstWork are the calls by which a role works on an order: each may have a deadline of its own, or lack
// one. That is the first exchange of each kind, and for the first order the second too, since a claim and a mark
// have one name. Of an app that only places orders one call is enough. [Options.Points] may name any.
func (d *deriver) firstWork(orders []stretch) (list []exchange) {
	begins := d.workBegins()
	calls := map[string]int{} // by role and server, and by their labels
	for _, e := range d.all {
		works := d.carries(e) || e.label == "ack" && e.shape == twoWay
		if e.link.Server == faults.Postgres {
			works = e.done >= begins[e.link.Role] && !e.idle() && !setup(e.label)
		}
		link, most, each := e.link.Role+"/"+string(e.link.Server), callsMost, 1
		switch {
		case e.link.Role == "app" && d.options.PlayedApp:
			most = 0
		case d.options.Points != "":
			most = len(d.all)
		case e.link.Role == "app" && d.publisher != "app":
			most = 1
		}
		if e.link.Server == faults.Postgres && len(orders) > 0 && e.sent < orders[0].until {
			each = 2
		}
		if kind := link + " " + e.label; works && calls[link] < most && calls[kind] < each {
			calls[link]++
			calls[kind]++
			list = append(list, e)
		}
	}
	return list
}

// workBegins is the place of the history from which on each role works on the first order, and no longer
// on its own start: the call for an app, the delivery for a consumer, and for a relay its last two calls
// to Postgres before it publishes, which may be a claim and its commit.
func (d *deriver) workBegins() map[string]int {
	asked := slices.IndexFunc(d.rec.History, func(e properties.Event) bool { return e.Call != nil })
	begins := map[string]int{"app": asked}
	calls := []int{asked, asked}
	for _, e := range d.all {
		switch _, begun := begins[e.link.Role]; {
		case begun:
		case d.carries(e) && e.link.Role == "consumer":
			begins["consumer"] = e.done
		case d.carries(e):
			begins["relay"] = calls[len(calls)-2]
		case e.withPostgres("relay") && e.done > asked && !e.idle() && !setup(e.label):
			calls = append(calls, e.done)
		}
	}
	return begins
}

// nextOrder is the point at which the second order commits, when relays and consumers are at rest.
func nextOrder(rec Recording) *faults.Point {
	c, ahead := nextCommit(rec.History, 0, ""), 1 // where the run has one order, the second commits as that did
	if all := stretches(rec); len(all) > 1 {
		if second := nextCommit(rec.History, all[1].from, ""); second != nil {
			c, ahead = second, 0
		}
	}
	if c == nil {
		return nil
	}
	p := *c.before
	if c.after.Label != p.Label { // only the reply tells its name
		p = *c.after
	}
	p.N += ahead
	return &p
}

// keepsOpen reports whether a connection of the link that has worked or listens is still open when the
// outbox has drained. A client that connects for each piece of work has none to fall silent at rest.
func keepsOpen(history []properties.Event, link faults.Link) bool {
	open := map[int]bool{}
	for _, e := range history {
		switch w := e.Wire; {
		case e.Drain != nil:
			return len(open) > 0
		case w == nil || w.Link != link.String():
		case w.What == properties.WireClose:
			delete(open, w.Conn)
		case w.Write || w.Rows > 0 || w.What == properties.WirePush || len(w.Carried()) > 0:
			open[w.Conn] = true
		}
	}
	return false
}
