package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// deriver collects the cells of one recording.
type deriver struct {
	rec     Recording
	options Options
	// publisher is the role that publishes.
	publisher string
	replicas  bool // several relays ran
	all       []exchange
	cells     []Cell
	seen      map[string]bool
	skipped   map[string]bool
	omitted   []Omitted
	// elsewhere is why the exchange under way is visited in another run; empty
	// when it is not.
	elsewhere string
}

func newDeriver(rec Recording, o Options) *deriver {
	d := &deriver{rec: rec, options: o, publisher: publisherOf(rec.History), all: exchanges(rec.History), seen: map[string]bool{}, skipped: map[string]bool{}}
	d.replicas = slices.ContainsFunc(d.all, func(e exchange) bool { return e.link.Role == "relay" && e.link.Index > 0 })
	return d
}

// shared reports whether the instances of the exchange's role share their points.
func (d *deriver) shared(e exchange) bool { return d.replicas && e.link.Role == "relay" }

// point names a moment of an exchange as the cells of this run do.
func (d *deriver) point(e exchange, m faults.Moment) *faults.Point { return e.point(m, d.shared(e)) }

// Cells derives the cells of a recorded run, likeliest first, and those that
// were left out and why.
func Cells(rec Recording, o Options) ([]Cell, []Omitted) {
	if rec.Run.Name == RunCrossed || rec.Run.Name == RunRivals || rec.Run.Name == RunFirsts {
		return nil, nil
	}
	d := newDeriver(rec, o)
	if rec.Run.Name == RunTogether {
		d.mingled()
		return d.cells, nil
	}
	begun, same := overlapBegins(rec), d.sameStates()
	for i, e := range d.all {
		switch {
		case startsAsStepwise(rec.Run.Name, e):
			d.elsewhere = ReasonStart
		case rec.Run.Name == RunReplicas && e.link.Role != "relay":
			d.elsewhere = ReasonRelays
		case e.sent < begun:
			d.elsewhere = ReasonBeforeOverlap
		case same[i]:
			d.elsewhere = ReasonSame
		default:
			d.elsewhere = ""
		}
		if o.wants(faults.Kill) {
			d.kills(i, e)
		}
		if o.Alone && e.link.Role == "app" && d.elsewhere == ReasonBeforeOverlap {
			d.elsewhere = ""
		}
		for _, kind := range []faults.Kind{faults.Cut, faults.Hang} {
			if o.wants(kind) {
				d.breaks(kind, i, e)
			}
		}
	}
	d.elsewhere = ""
	if o.wants(faults.Hold) {
		d.races()
	}
	d.segments()
	Likeliest(d.cells)
	// Of two exchanges that share a name one may be visited and the other not.
	d.omitted = slices.DeleteFunc(d.omitted, func(o Omitted) bool { return d.seen[o.Fault.String()] })
	return d.cells, d.omitted
}

// add makes a cell of a fault, whose scenario has the holds too that it needs.
func (d *deriver) add(f faults.Fault, rank int, needs ...faults.Fault) {
	if !d.options.names(f) {
		return
	}
	// A relay that starts beside the open transaction of a dead process is met nowhere else.
	lingers := d.elsewhere == ReasonSame && f.Then.Restart != "" && f.At.N == 1
	if d.elsewhere != "" && !lingers && !d.options.Everything {
		d.skip(f, d.elsewhere)
		return
	}
	// Replicas that share a point share its cells.
	key := f.String()
	if d.seen[key] {
		return
	}
	d.seen[key] = true
	s := d.rec.Run.Scenario
	s.Faults = slices.Concat(needs, s.Faults, []faults.Fault{f})
	d.cells = append(d.cells, Cell{Run: d.rec.Run.Name, Fault: f, Scenario: s, Rank: rank})
}

// skip keeps a cell among those left out; with Everything it is visited all the
// same, last.
func (d *deriver) skip(f faults.Fault, reason string) {
	key := f.String()
	switch {
	case d.options.Everything:
		d.add(f, rankRest)
	case d.options.names(f) && !d.skipped[key]:
		d.skipped[key] = true
		d.omitted = append(d.omitted, Omitted{d.rec.Run.Name, f, reason})
	}
}

// setup reports whether an exchange only prepares: it changes nothing on a
// server that outlives the connection.
func setup(label string) bool {
	switch label {
	case "connect", "set", "show", "listen", "unlisten", "discard", "deallocate", "pull", "begin",
		"channel.open", "channel.close", "connection.close", "confirm.select", "tx.select", "basic.qos", "basic.consume", "basic.cancel":
		return true
	}
	return strings.HasPrefix(label, "api ")
}

// startsAsStepwise reports whether the exchange sets a process up as it does in
// the stepwise run, on tables that are as new.
func startsAsStepwise(run string, e exchange) bool {
	if !setup(e.label) {
		return false
	}
	switch run {
	case RunReplicas:
		return true
	case RunBatch:
		return e.link.Role != "relay" // these start with the orders there
	case RunOverlap:
		return e.link.Role == "consumer"
	}
	return false
}

// breaks derives the cells of a fault on the connection. The client lives on,
// so each moment is another state of its own code.
func (d *deriver) breaks(kind faults.Kind, i int, e exchange) {
	for _, m := range e.moments() {
		f := faults.Fault{At: d.point(e, m), Do: kind}
		switch {
		case e.idle() && e.n > 1:
			d.skip(f, ReasonIdle)
		case e.label != "begin" && setup(e.label) && e.n > 1:
			d.skip(f, ReasonSetup)
		case m == faults.After && e.open && d.visitsNext(kind, i):
			d.skip(f, ReasonNext)
		case m == faults.Before && kind == faults.Cut && e.transient() && d.asked(e, kind):
			d.skip(f, ReasonTransient)
		default:
			d.add(f, e.rankBreak(m))
		}
	}
}

// visitsNext reports whether the next exchange on the connection of exchange i has a cell
// that is asked for, with the connection broken before it.
func (d *deriver) visitsNext(kind faults.Kind, i int) bool {
	for _, next := range d.all[i+1:] {
		if next.conn == d.all[i].conn {
			return d.options.names(faults.Fault{At: d.point(next, next.moments()[0]), Do: kind})
		}
	}
	return d.options.Points == ""
}
