package history

import (
	"maps"
	"time"
)

// AbsentMost is the least time for which a process that was started may stay away from its
// links before it counts as one that does not come: on a machine under load a start takes
// many times what it takes else.
const AbsentMost = 30 * time.Second

// Arrived is how long every process of a role that runs had been at work at a moment of a
// history: since it first connected to a server in its present life. A start takes longer
// for some than what they promise, as for those that load large libraries, and what is
// missing meanwhile is not lost. One that stays away for [AbsentMost], and for ten times as
// long as any start before it, is taken to have arrived then, and to do nothing.
func Arrived(h []Event, stalls []Stall, role string, at time.Duration) time.Duration {
	type life struct {
		started, seen time.Duration
		arrived       bool
	}
	lives := map[string]*life{}
	patience := AbsentMost
	for _, e := range h {
		if e.At > at {
			break
		}
		switch p, w := e.Process, e.Wire; {
		case p != nil && RoleOf(p.Instance) == role && p.What == "started":
			lives[p.Instance] = &life{started: e.At}
		case p != nil && p.Ended():
			delete(lives, p.Instance)
		case w != nil && (w.What == WireOpen || w.What == WireRequest || w.What == WireOneWay):
			if l := lives[InstanceOf(w.Link)]; l != nil && !l.arrived {
				l.arrived, l.seen = true, e.At
				patience = max(patience, 10*(e.At-l.started))
			}
		}
	}
	least := at
	for _, l := range lives {
		if l.arrived {
			least = min(least, Waited(stalls, l.seen, at))
		} else {
			least = min(least, max(0, Waited(stalls, l.started, at)-patience))
		}
	}
	return least
}

// Reconnected is how long, at a moment of a history, every process of a role that runs had
// been answered by the servers again that faults had parted it from. A client may wait for
// twenty or thirty seconds for the rest of a handshake that was broken off, and what is
// missing meanwhile is not lost. One that is not answered for [AbsentMost] after the fault
// is over is taken to have given up then.
func Reconnected(h []Event, stalls []Stall, role string, at time.Duration) time.Duration {
	parted := map[string]time.Duration{} // links, and since when
	back := time.Duration(0)
	for _, e := range h {
		if e.At > at {
			break
		}
		switch f, p, w := e.Fault, e.Process, e.Wire; {
		case f != nil && RoleOf(f.On) == role && ServerOf(f.On) != "":
			if _, is := parted[f.On]; is || f.What == "fired" {
				parted[f.On] = e.At
			}
		case p != nil && p.Ended():
			maps.DeleteFunc(parted, func(link string, _ time.Duration) bool { return InstanceOf(link) == p.Instance })
		case w != nil && w.What == WireReply:
			if _, is := parted[w.Link]; is {
				delete(parted, w.Link)
				back = e.At
			}
		}
	}
	least := Waited(stalls, back, at)
	for _, since := range parted {
		least = min(least, max(0, Waited(stalls, since, at)-AbsentMost))
	}
	return least
}
