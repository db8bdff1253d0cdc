package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// mingled derives the cells of a run that asks one app for two orders at once: a kill at each
// of its exchanges with Postgres while it has both. There are none where each order had its
// transaction to itself, as the run shows: that is the overlap run's again.
func (d *deriver) mingled() {
	all := stretches(d.rec)
	at := slices.IndexFunc(all, func(s stretch) bool { return len(s.workload[0].Together) > 0 })
	if at < 1 || !d.options.wants(faults.Kill) {
		return
	}
	met, parted := all[at].from, all[at].until
	known, strange := map[string]bool{}, false
	for _, t := range d.written() {
		if t.begun < met {
			known[t.writes] = true
		} else if t.begun < parted && !known[t.writes] {
			strange = true
		}
	}
	if !strange {
		return
	}
	for i, e := range d.all {
		if e.sent >= met && e.sent < parted && e.withPostgres("app") {
			d.kills(i, e)
		}
	}
	d.segments()
	Likeliest(d.cells)
}

// written is what one transaction of an app wrote.
type written struct {
	begun  int // the place of its first write in the history
	writes string
}

// written lists the transactions of the apps that wrote something.
func (d *deriver) written() (list []written) {
	open := map[int]*written{} // by connection
	for _, e := range d.all {
		if !e.withPostgres("app") {
			continue
		}
		t := open[e.conn]
		if e.write {
			if t == nil {
				t = &written{begun: e.sent}
				open[e.conn] = t
			}
			t.writes += strings.TrimSuffix(e.label, " idle") + "; "
		}
		if t != nil && !e.open {
			list = append(list, *t)
			delete(open, e.conn)
		}
	}
	return list
}
