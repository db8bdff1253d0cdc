package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// stretch is the part of a recorded run that belongs to one step of its
// workload, or of a batch to all of them: from the call on, until the next
// step's.
type stretch struct {
	from, until int // places in the history
	workload    []scenario.Step
	// first: the processes and the tables are as new.
	first bool
}

// stretches cuts a recorded run at its calls.
func stretches(rec Recording) []stretch {
	calls := map[string]int{}
	for at, e := range slices.Backward(rec.History) {
		if e.Call != nil {
			calls[e.Call.Order] = at // in the end the first call of each order
		}
	}
	var list []stretch
	for _, step := range rec.Run.Scenario.Workload {
		at, called := calls[firstOrder(step)]
		if !called {
			return nil
		}
		if n := len(list); n > 0 {
			if rec.Run.Scenario.Pace == scenario.Batch {
				list[0].workload = append(list[0].workload, step)
				continue
			}
			list[n-1].until = at
		}
		list = append(list, stretch{from: at, until: len(rec.History), workload: []scenario.Step{step}})
	}
	if len(list) > 0 && rec.Run.Scenario.Pace != scenario.Batch {
		// Its cells keep the orders that follow, which come at once where a relay is struck.
		list[0].first, list[0].workload = true, rec.Run.Scenario.Workload
	}
	return list
}

// overlapBegins is the place in the history of an overlap run at which its
// transactions begin to overlap; 0 in any other run.
func overlapBegins(rec Recording) int {
	if rec.Run.Name != RunOverlap {
		return 0
	}
	all := stretches(rec)
	for i, step := range rec.Run.Scenario.Workload {
		if len(step.Overlap) > 0 && i < len(all) {
			return all[i].from
		}
	}
	return 0
}

func firstOrder(step scenario.Step) string {
	switch {
	case step.Place != nil:
		return step.Place.Order
	case step.Abort != nil:
		return step.Abort.Order
	}
	return firstOrder(step.Apart()[0])
}

// segments gives the cells that a chain can visit their segment: the step whose exchange is struck,
// with the occurrences counted from its call. A standing system does not know which order of a run
// a segment stands for, so of the cells with the same segment one is visited.
//
// The first order meets empty tables and a new customer, and the wire does not show whether the code that
// recovers depends on that. So a kill and a cut there stay alone for each state that they leave on the servers.
func (d *deriver) segments() {
	all, visited := stretches(d.rec), map[string]bool{}
	var cells []Cell
	for _, c := range d.cells {
		if c.Segment = d.segment(all, c.Fault); c.Segment != nil && d.options.Chained && !d.options.Everything {
			step := c.Segment.Workload[0]
			state := fmt.Sprint(c.Segment.Faults[0].String(), step.Abort != nil, len(step.Apart()))
			if visited[state] {
				delete(d.seen, c.Fault.String())
				d.skip(c.Fault, ReasonSame)
				continue
			}
			visited[state] = true
		}
		cells = append(cells, c)
	}
	d.cells = cells
}

func (d *deriver) segment(all []stretch, f faults.Fault) *scenario.Segment {
	if f.Until != nil {
		return nil
	}
	points := append([]faults.Point{*f.At}, f.Drop...)
	var in *stretch
	for i := range points {
		at := d.find(points[i])
		if at < 0 {
			return nil
		}
		e := d.all[at]
		s := firstOf(all, func(s stretch) bool { return e.sent >= s.from && e.done < s.until })
		if len(all) > 0 && e.idle() && e.done < all[0].from && len(points) == 1 && d.leftByAnother(at, f) {
			in = &all[0] // a poll before the first order comes again when the relay is at rest
			break
		}
		// A relay without a checkpoint may send the batch that it finds by other code, as a snapshot.
		snapshot := d.rec.Run.Scenario.Pace == scenario.Batch && e.label == "publish" && i == 0 && f.At.N == 1
		if s == nil || (s.first || snapshot) && !d.leftByAnother(at, f) || in != nil && s != in || !d.recurs(e) {
			return nil
		}
		in = s
		before, sure := d.before(e, s.from)
		if points[i].N -= before; !sure || points[i].N < 1 {
			return nil
		}
	}
	f.At, f.Drop = &points[0], points[1:]
	if len(f.Drop) == 0 {
		f.Drop = nil
	}
	return &scenario.Segment{Pace: d.rec.Run.Scenario.Pace, Workload: in.workload, Faults: []faults.Fault{f}}
}

// leftByAnother reports whether another cell of the same fault leaves on the servers what one at exchange i does:
// that at an earlier idle poll, the same kill without backends that linger, the cut before the reply, or the one at
// the next statement of the transaction.
func (d *deriver) leftByAnother(i int, f faults.Fault) bool {
	e := d.all[i]
	for j := 0; j < i && e.idle(); j++ {
		if x := d.all[j]; x.idle() && x.link.Role == e.link.Role && x.link.Server == e.link.Server && d.asked(x, f.Do) && !d.superseded(j, f.Do) {
			return true
		}
	}
	if f.Do == faults.Kill {
		return f.Then.Restart != ""
	}
	return f.At.Moment == faults.After && e.shape == twoWay && d.asked(e, f.Do) || d.superseded(i, f.Do)
}

// recurs reports whether an exchange comes again when a system that has been running is given the same step.
// The relays of a batch start anew, but only their first start makes a slot.
func (d *deriver) recurs(e exchange) bool {
	restarts := d.rec.Run.Scenario.Pace == scenario.Batch && e.link.Role == "relay" && !streams(d.all)
	return restarts || e.label == "begin" || !setup(e.label)
}

// find returns the place of the exchange that a point names; -1 where there is none.
func (d *deriver) find(p faults.Point) int {
	return slices.IndexFunc(d.all, func(e exchange) bool { return *e.point(p.Moment, p.Link.Index == faults.Any) == p })
}

// Shows reports whether the run has the exchanges of all the fault's points, with an answer where a point needs one.
func (rec Recording) Shows(f faults.Fault) bool {
	d := newDeriver(rec, Options{})
	for _, p := range append([]faults.Point{*f.At}, f.Drop...) {
		if at := d.find(p); at < 0 || p.Moment == faults.Unanswered && d.all[at].shape != twoWay {
			return false
		}
	}
	return true
}

// before counts the occurrences of the exchange's name before a place of the
// history. It is not sure when one of them was under way there.
func (d *deriver) before(e exchange, at int) (n int, sure bool) {
	for _, x := range d.all {
		if x.link.Server != e.link.Server || x.label != e.label || x.link.Instance != e.link.Instance && !(d.shared(e) && x.link.Role == e.link.Role) {
			continue
		}
		switch {
		case x.kept < at:
			n++
		case x.sent < at && x.done >= at:
			return 0, false
		}
	}
	return n, true
}
