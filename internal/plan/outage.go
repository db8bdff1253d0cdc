package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// outage is how long a server is away: longer than five tries that are a second apart.
// A client that doubles its pause at every try has one of the same length still before it then.
const outage = 8 * time.Second

// streamingOutage is how long the broker is away from a relay that reads a replication stream: longer than
// the ten seconds after which such clients tell the server their position by default.
const streamingOutage = 11 * time.Second

// claimsMost is at how many commits of a role an outage begins.
const claimsMost = 3

// Outage derives the cells in which a server is away for a while in the stepwise run.
//
// From the first publish on: when it is the broker, a relay that counts its tries has none
// left, and deletes the event, or passes over it for ever. When it is Postgres, a worker that
// counts failed polls has ended, and its process looks healthy; an app that publishes is
// spared that, because nobody could place an order.
//
// From a consumer's first effect on: when it is Postgres, a consumer that gives each message
// back at once has used up its deliveries. When it is the broker, a client that counts its
// tries to connect has stopped, and nobody hears of it.
//
// Postgres also goes away when an event is left half done: as a claim commits, and as a publish fails.
// Another loop than the usual one takes such an event up, and that loop may have ended in the outage.
//
// None where cuts are not asked for, or only some points.
func Outage(rec Recording, o Options) (cells []Cell) {
	if !o.wants(faults.Cut) || o.Points != "" || rec.Run.Name != RunStepwise {
		return nil
	}
	add := func(e exchange, long time.Duration, away ...faults.Link) {
		for _, on := range away {
			cells = append(cells, rec.cell(faults.Fault{At: e.point(faults.Before, false), Do: faults.Cut, On: on, For: long}))
		}
	}
	own := faults.Link{} // the one that the point is on
	d := newDeriver(rec, o)
	if e := firstOf(d.all, func(e exchange) bool { return e.publishes(d.publisher) && !e.blind }); e != nil {
		if streams(d.all) {
			add(*e, streamingOutage, own)
		} else {
			add(*e, outage, own)
		}
		if d.publisher == "relay" {
			add(*e, outage, faults.Link{Instance: e.link.Instance, Server: faults.Postgres})
			cells = append(cells, rec.cell(cells[len(cells)-1].Fault, faults.Fault{At: e.point(faults.Before, false), Do: faults.Cut}))
		}
	}
	if effects := firstEffects(d.all); len(effects) > 0 {
		add(effects[0], outage, own, faults.Link{Instance: effects[0].link.Instance, Server: faults.Broker})
	}
	for _, p := range d.claims() {
		cells = append(cells, rec.cell(faults.Fault{At: p, Do: faults.Cut, For: outage}))
	}
	return cells
}

// claims are the commits by which a role takes the first event upon itself, with the answer not there yet:
// the publisher's last ones before its publish, and a consumer's first ones, each kind once.
func (d *deriver) claims() (points []*faults.Point) {
	begins, seen := d.workBegins(), map[string]bool{}
	published := slices.IndexFunc(d.all, func(e exchange) bool { return e.label == "publish" })
	var taken, applied []*faults.Point
	for i, e := range d.all {
		kind := e.link.Role + " " + d.kindOf(i)
		commits := e.committed || e.ended && (e.write || e.label == "commit")
		given, consumes := begins["consumer"]
		switch {
		case !commits || seen[kind] || e.link.Server != faults.Postgres:
		case e.link.Role == d.publisher && i < published && e.done >= begins[d.publisher]:
			seen[kind], taken = true, append(taken, d.anyones(e, faults.Unanswered))
		case e.link.Role == "consumer" && consumes && e.sent > given:
			seen[kind], applied = true, append(applied, d.anyones(e, faults.Unanswered))
		}
	}
	return append(taken[max(0, len(taken)-claimsMost):], applied[:min(len(applied), claimsMost)]...)
}

// streams reports whether a role reads a replication stream.
func streams(all []exchange) bool {
	return slices.ContainsFunc(all, func(e exchange) bool { return e.label == "xlogdata" })
}
