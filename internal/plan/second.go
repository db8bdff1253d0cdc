package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// Likely returns the cells whose recovery is struck once more when no more of them are
// asked for: the first exchange by which a role publishes, and the end of a consumer's first
// transaction, each with its connection broken; and one kill at each kind of exchange of
// those that publish and consume, which is to come again: see [Repeated].
func Likely(cells []Cell) []Cell {
	var list []Cell
	relays := slices.ContainsFunc(cells, func(c Cell) bool { return c.Fault.At.Link.Role == "relay" })
	for _, c := range Firsts(cells) {
		p := c.Fault.At
		plain := len(c.Fault.Drop) == 0 && c.Fault.Then.Restart == ""
		switch c.Fault.Do {
		case faults.Cut:
			publishes := p.Label == "publish" && p.Moment != faults.After
			applies := p.Link.Role == "consumer" && p.Link.Server == faults.Postgres && p.Moment == faults.Before && c.Rank == rankDoubt
			if plain && p.N == 1 && (publishes || applies) {
				list = append(list, c)
			}
		case faults.Kill:
			if plain && !setup(p.Label) && !strings.HasSuffix(p.Label, " idle") && (p.Link.Role != "app" || !relays) {
				list = append(list, c)
			}
		}
	}
	return list
}

// Repeated returns, of the second faults behind a kill, the same kill once more: a role that counts
// its tries before it works, and dies twice, may have none left.
func Repeated(seconds []Cell, first faults.Fault) []Cell {
	at := slices.IndexFunc(seconds, func(c Cell) bool {
		p := c.Fault.At
		return p.Link.Server == first.At.Link.Server && p.Label == first.At.Label && p.Moment == first.At.Moment
	})
	if at < 0 {
		return nil
	}
	return seconds[at : at+1]
}

// first is a kind of first fault: a fault without its occurrence, its replica
// and what it drops.
type first struct {
	do      faults.Kind
	role    string
	server  faults.Server
	label   string
	moment  faults.Moment
	restart faults.Restart
}

// Firsts returns one cell for every kind of first fault: of the cells that
// differ only in the occurrence, the replica, the run or the messages that they
// drop, the one of the stepwise run that comes first. They are likeliest first.
func Firsts(cells []Cell) []Cell {
	best := map[first]int{}
	var list []Cell
	for _, c := range cells {
		f := c.Fault
		if f.At == nil || len(c.Scenario.Faults) > 1 || f.Keeps() || f.For > 0 || f.Do == faults.Silence || f.Do == faults.Stop { // nothing to recover from, or what takes its time
			continue
		}
		k := first{f.Do, f.At.Link.Role, f.At.Link.Server, f.At.Label, f.At.Moment, f.Then.Restart}
		at, known := best[k]
		switch {
		case !known:
			best[k] = len(list)
			list = append(list, c)
		case plainer(c, list[at]):
			list[at] = c
		}
	}
	Likeliest(list)
	return list
}

// plainer reports whether a stands for its kind of fault better than b.
func plainer(a, b Cell) bool {
	return cmp.Or(
		trueFirst(a.Run == RunStepwise, b.Run == RunStepwise),
		cmp.Compare(len(a.Fault.Drop), len(b.Fault.Drop)),
		cmp.Compare(a.Fault.At.N, b.Fault.At.N),
	) < 0
}

// Recovery derives the second faults of a trial whose first fault has fired,
// from that trial's history, at most bound of them. While the role recovers,
// whichever of its instances works on: a kill at the next exchange of every kind
// that matters, and at each write until the struck exchange is tried again, since to put a row off and to claim it
// may have one name; and when the first fault broke a connection, the same again at
// the next exchange of that label, and at the next reconnect of that link. After a broken publish the writes before
// the retry lose their connection too: the code that records a failure seldom expects one itself. Each
// cell's scenario has both faults.
func Recovery(rec Recording, bound int) []Cell {
	struck, at, ok := strike(rec.History)
	if !ok || len(rec.Run.Scenario.Faults) == 0 {
		return nil
	}
	d := newDeriver(rec, Options{})
	first := rec.Run.Scenario.Faults[0]
	if first.Do == faults.Cut || first.Do == faults.Hang {
		d.again(first, struck, at)
	}
	seen, retried := map[string]bool{}, d.retry(first.At, at)
	for i, e := range d.all {
		if e.link.Role != struck.Role || e.sent <= at || e.idle() || setup(e.label) || len(d.cells) >= bound {
			continue
		}
		if kind := d.kindOf(i); !seen[kind] || i < retried && e.effect() {
			seen[kind] = true
			d.add(faults.Fault{At: d.point(e, e.processed()), Do: faults.Kill}, d.rankKill(i, e))
		}
		if first.Do == faults.Cut && struck.Server == faults.Broker && e.link.Server == faults.Postgres && i < retried && e.effect() && e.label != "rollback" {
			d.add(faults.Fault{At: d.point(e, e.processed()), Do: faults.Cut}, e.rankBreak(e.processed()))
		}
	}
	d.cells = d.cells[:min(len(d.cells), bound)]
	for i := range d.cells {
		d.cells[i].Run = afterFirst(rec)
	}
	return d.cells
}

// retry finds where the exchange of a point, which was struck at a place of the history, is tried again: the
// next of its name with its event, since other orders may pass meanwhile. It is -1 where it never is.
func (d *deriver) retry(p *faults.Point, at int) int {
	if p == nil {
		return -1
	}
	order := func(e exchange) string { return d.rec.History[e.came].Wire.Order }
	struck := ""
	for _, e := range read(d.rec.History[:at]) {
		if p.Link.Matches(e.link) && e.label == p.Label {
			struck = order(e)
		}
	}
	return slices.IndexFunc(d.all, func(e exchange) bool {
		return e.sent > at && e.link.Role == p.Link.Role && e.label == p.Label && (struck == "" || order(e) == struck)
	})
}

// afterFirst is how the cells are called that come from a trial with a first fault.
func afterFirst(rec Recording) string {
	return fmt.Sprintf("%s, after %s", rec.Run.Name, rec.Run.Scenario.Faults[0])
}

// kindOf is the label of an exchange. A commit is of the kind of what it commits.
func (d *deriver) kindOf(i int) string {
	if label := d.all[i].label; label != "commit" {
		return label
	}
	for _, e := range slices.Backward(d.all[:i]) {
		if e.link == d.all[i].link && e.conn == d.all[i].conn {
			return "commit " + e.label
		}
	}
	return "commit "
}

// strike finds whom the first fault struck, and its place in the history. Of an
// instance the link has no server.
func strike(h []properties.Event) (on faults.Link, at int, ok bool) {
	at = slices.IndexFunc(h, func(e properties.Event) bool { return e.Fault != nil && e.Fault.What == "fired" })
	if at < 0 {
		return on, at, false
	}
	text := h[at].Fault.On
	instance, err := faults.ParseInstance(history.InstanceOf(text))
	return faults.Link{Instance: instance, Server: faults.Server(history.ServerOf(text))}, at, err == nil
}

// again adds the first fault once more: where its link tries again what was
// broken, and where it connects again.
func (d *deriver) again(first faults.Fault, struck faults.Link, at int) {
	retried, reconnected := false, false
	for _, e := range d.all {
		if e.sent < at || e.link != struck {
			continue
		}
		if !reconnected && e.label == "connect" {
			reconnected = true
			d.add(faults.Fault{At: d.point(e, e.processed()), Do: first.Do}, rankBreak)
		}
		if first.At != nil && !retried && e.label == first.At.Label && slices.Contains(e.moments(), first.At.Moment) {
			retried = true
			d.add(faults.Fault{At: d.point(e, first.At.Moment), Do: first.Do}, e.rankBreak(first.At.Moment))
		}
	}
}

// processed is the moment of the exchange at which its request has done all
// that it can and the client does not know: what a kill leaves there, it leaves
// at every moment until the instance's next request.
func (e exchange) processed() faults.Moment {
	if e.shape == twoWay {
		return faults.Unanswered
	}
	return faults.After
}
