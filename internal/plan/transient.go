package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// transient reports whether Postgres forgets an exchange when its connection ends: it is a statement of an
// open transaction, a setting, or a read of the catalog. A function or a slot may escape a rollback.
func (e exchange) transient() bool {
	if e.link.Server != faults.Postgres || e.ended || strings.ContainsAny(e.label, ";(") || strings.Contains(e.label, "slot") {
		return false
	}
	verb, _, _ := strings.Cut(e.label, " ")
	return e.lockless() || e.open && slices.Contains([]string{"select", "insert", "update", "delete", "savepoint", "release"}, verb)
}

// lockless reports whether an exchange with Postgres leaves the target's tables alone.
func (e exchange) lockless() bool {
	return slices.Contains([]string{"begin", "set", "show", "empty"}, e.label) || !e.write && strings.HasPrefix(e.label, "select pg_")
}

// superseded reports whether a fault at the next exchange of the instance leaves what one at exchange i does,
// and has a cell. Of a row of transient exchanges the last one is struck: it has used up the most of the
// sequences, and the process has done the most that the wire does not show.
func (d *deriver) superseded(i int, kind faults.Kind) bool {
	e := d.all[i]
	next := firstOf(d.all[i+1:], func(x exchange) bool { return x.link.Instance == e.link.Instance })
	if !e.transient() || next == nil {
		return false
	}
	ordered := slices.ContainsFunc(d.rec.History[e.done:next.done], func(x properties.Event) bool { return x.Call != nil })
	return !ordered && next.transient() && (next.acts() || next.n == 1) && d.asked(*next, kind)
}

// asked reports whether the cell is asked for that strikes an exchange when the server has processed it.
func (d *deriver) asked(e exchange, kind faults.Kind) bool {
	return d.options.names(faults.Fault{At: d.point(e, e.processed()), Do: kind})
}
