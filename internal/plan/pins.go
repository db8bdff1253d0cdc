package plan

import (
	"cmp"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// pinsMost bounds what one fault waits for, and what waits for it.
const pinsMost = 6

// pin is what one fault of a trial takes to meet the cut that it met: what had
// passed elsewhere, and what had not come yet.
type pin struct {
	fault int // its place in the scenario
	// holds keep a request ahead of the fault back until what was ahead of it
	// has passed, and what was behind it until it has struck.
	holds []faults.Fault
	// drop are the requests of the same instance that were not through, or not
	// sent yet. The fault strikes them with the rest of the process.
	drop []faults.Point
}

// reach says how far a pin looks from its fault.
type reach uint8

const (
	reachServer   reach = iota // the other connections of the instance to the server
	reachInstance              // all of its other connections
	reachAll                   // and those of all the other instances
)

// pinned proposes the scenario with the cuts kept that its faults met in a failing
// trial. A fault is a moment on one connection; where the other connections were
// at that moment is what a schedule decides, and a process with two connections
// to one server has a schedule of its own. First come the nearest connections,
// with all the faults pinned, and then with each alone.
func pinned(history []properties.Event, s scenario.Scenario) (list []scenario.Scenario) {
	all := read(history)
	for _, base := range untimed(history, s) {
		for _, r := range []reach{reachServer, reachInstance, reachAll} {
			for _, arrived := range []bool{false, true} {
				var pins []pin
				for i := range base.Faults {
					if p, ok := pinOf(history, all, s, base.Faults[i], r, arrived); ok {
						p.fault = i
						pins = append(pins, p)
					}
				}
				list = append(list, withPins(base, pins))
				for i := len(pins) - 1; i >= 0 && len(pins) > 1; i-- {
					list = append(list, withPins(base, pins[i:i+1]))
				}
			}
		}
	}
	return list
}

// untimed are the scenario without its times on the clock, which strike
// elsewhere every time, and with the nearest points in their place.
func untimed(history []properties.Event, s scenario.Scenario) []scenario.Scenario {
	if !onTheClock(s) {
		return []scenario.Scenario{s}
	}
	without, near := s, s
	without.Faults = slices.DeleteFunc(slices.Clone(s.Faults), func(f faults.Fault) bool { return f.At == nil })
	near.Faults = slices.Clone(s.Faults)
	for i, f := range near.Faults {
		if points := nearest(history, f); f.At == nil && len(points) > 0 {
			near.Faults[i] = faults.Fault{At: &points[0], Do: f.Do, Then: f.Then}
		}
	}
	return []scenario.Scenario{without, near}
}

// withPins is the scenario with its faults pinned.
func withPins(s scenario.Scenario, pins []pin) scenario.Scenario {
	s.Faults = slices.Clone(s.Faults)
	for _, p := range pins {
		f := &s.Faults[p.fault]
		f.Drop = appendNew(slices.Clone(f.Drop), p.drop...)
		s.Faults = append(s.Faults, p.holds...)
	}
	return s
}

// pinOf pins a fault of a trial with these faults, or what stands for one. With arrived set, what was under way on the
// instance's other connections had arrived; else it had not.
func pinOf(history []properties.Event, all []exchange, armed scenario.Scenario, f faults.Fault, r reach, arrived bool) (p pin, ok bool) {
	wasArmed := slices.ContainsFunc(armed.Faults, func(g faults.Fault) bool { return g.String() == f.String() })
	own, place := struckAt(history, all, f, wasArmed)
	if own == nil {
		return p, false
	}
	ahead := own.aheadOf(all, f.At.Moment)
	shared := f.At.Link.Index == faults.Any
	for _, last := range others(all, *own, r, place) {
		mine := last.link.Instance == own.link.Instance
		named := shared && last.link.Role == own.link.Role
		until := last.done < place && last.done >= 0
		next := last.next(all, place)
		if mine && next != nil && arrived && next.came < place {
			// It was under way.
			last, until, next = *next, true, next.foreseen(all, place)
			last.had = faults.Unanswered
		}
		if until && ahead != nil && !setup(last.label) && len(p.holds) < pinsMost {
			p.holds = append(p.holds, hold(ahead.point(faults.Before, shared), last.point(last.had, named)))
		}
		switch {
		case next == nil || !next.holdable():
		case mine && (f.Do == faults.Kill || f.Do == faults.Cut):
			p.drop = append(p.drop, *next.point(faults.Before, named))
		case !mine && len(p.holds) < pinsMost:
			p.holds = append(p.holds, hold(next.point(faults.Before, named), f.At))
		}
	}
	return p, len(p.holds)+len(p.drop) > 0
}

// struckAt finds the exchange that a fault struck, and where in the history; nil
// if it did not. What was not armed stands for a time on the clock.
func struckAt(history []properties.Event, all []exchange, f faults.Fault, armed bool) (own *exchange, place int) {
	if f.At == nil || f.Do == faults.Hold {
		return nil, 0
	}
	own = firstOf(all, func(x exchange) bool {
		return f.At.Link.Matches(x.link) && x.label == f.At.Label && x.point(f.At.Moment, f.At.Link.Index == faults.Any).N == max(1, f.At.N)
	})
	place = firedAt(history, f)
	switch {
	case own == nil || place < 0 && armed:
		return nil, 0
	case place >= 0:
		return own, place
	// A point in the place of a time passed where it was.
	case f.At.Moment == faults.Before || own.done < 0:
		return own, own.came
	}
	return own, own.done
}

// aheadOf finds the request that a hold keeps back so that a fault at a moment
// of the exchange comes later: the exchange's own, or the one ahead of it on its
// connection. It is nil if there is none.
func (e exchange) aheadOf(all []exchange, m faults.Moment) *exchange {
	for _, y := range slices.Backward(all) {
		if y.conn == e.conn && y.holdable() && (y.came < e.came || y.came == e.came && m != faults.Before) {
			return &y
		}
	}
	return nil
}

// others finds where the other connections within reach were at a place: the last
// exchange of each that had passed and counts, nearest to it first. Of another
// instance it is the last of all its connections.
func others(all []exchange, own exchange, r reach, place int) []exchange {
	type party struct {
		faults.Instance
		conn int
	}
	last := map[party]exchange{}
	for _, x := range all {
		mine := x.link.Instance == own.link.Instance
		within := r == reachAll || mine && (r == reachInstance || x.link.Server == own.link.Server)
		passed := x.came < place && x.done >= 0 && x.done <= place
		if !within || !passed || x.conn == own.conn || x.blind && x.idle() {
			continue
		}
		key := party{Instance: x.link.Instance}
		if mine {
			key.conn = x.conn
		}
		if old, known := last[key]; !known || x.done > old.done {
			last[key] = x
		}
	}
	return slices.SortedFunc(maps.Values(last), func(a, b exchange) int {
		return cmp.Or(trueFirst(a.link.Instance == own.link.Instance, b.link.Instance == own.link.Instance), cmp.Compare(b.done, a.done))
	})
}

// next is what a connection had not got through at a place: what it had asked
// for, asked for later, or would have asked for.
func (e exchange) next(all []exchange, place int) *exchange {
	open := func(y exchange) bool { return y.follows(e) && (y.done < 0 || y.done > place) }
	if y := firstOf(all, open); y != nil {
		return y
	}
	return e.foreseen(all, place)
}

// follows reports whether the connection of another exchange asked for this one later.
func (e exchange) follows(other exchange) bool {
	return e.conn == other.conn && e.came > other.came && e.shape != push
}

// foreseen is what the connection of an exchange would have asked for next, had
// nobody broken it at a place: what another connection asked for after the same
// exchange, under the number that would have been its turn. It is nil if none
// shows it.
func (e exchange) foreseen(all []exchange, place int) *exchange {
	for _, y := range all {
		if y.conn == e.conn || y.link.Role != e.link.Role || y.link.Server != e.link.Server || y.label != e.label {
			continue
		}
		next := firstOf(all, func(z exchange) bool { return z.follows(y) })
		if next == nil || !next.holdable() {
			continue
		}
		out := exchange{link: e.link, label: next.label, n: 1, among: 1, conn: e.conn, came: place, done: -1}
		for _, z := range all {
			if z.came > place || z.label != next.label || z.link.Role != e.link.Role || z.link.Server != e.link.Server {
				continue
			}
			out.among = max(out.among, z.among+1)
			if z.link == e.link {
				out.n = max(out.n, z.n+1)
			}
		}
		return &out
	}
	return nil
}
