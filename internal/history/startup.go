package history

import (
	"maps"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// MaxTimeToConnect is how long a started process may take to connect to a server before the harness assumes that it
// never will. On a loaded machine, a start takes many times longer than usual.
const MaxTimeToConnect = 30 * time.Second

// TimeAtWork returns how long the role's running processes had been working at the given time. If the role has
// several processes, the result is the shortest of their times. A process starts working with its first connection
// to a server.
//
// A process can take longer to start than the delivery deadline, for example when it loads large libraries. An
// event that is still unpublished while the process starts does not count as lost. A process that never connects
// is treated as working after a timeout. The timeout is the longer of [MaxTimeToConnect] and ten times the slowest
// earlier start.
func TimeAtWork(h []Event, stalls []Stall, role faults.Role, at time.Duration) time.Duration {
	type life struct {
		started, connected time.Duration
		atWork             bool
	}
	lives := map[string]*life{}
	startTimeout := MaxTimeToConnect
	for _, e := range h {
		if e.At > at {
			break
		}
		switch p, w := e.Process, e.Wire; {
		case p != nil && RoleOf(p.Instance) == role && p.What == ProcessStarted:
			lives[p.Instance] = &life{started: e.At}
		case p != nil && p.Ended():
			delete(lives, p.Instance)
		case w != nil && (w.What == WireOpen || w.What == WireRequest || w.What == WireOneWay):
			if l := lives[InstanceOf(w.Link)]; l != nil && !l.atWork {
				l.atWork, l.connected = true, e.At
				startTimeout = max(startTimeout, 10*(e.At-l.started))
			}
		}
	}
	shortest := at
	for _, l := range lives {
		if l.atWork {
			shortest = min(shortest, ElapsedSinceLastStall(stalls, l.connected, at))
		} else {
			shortest = min(shortest, max(0, ElapsedSinceLastStall(stalls, l.started, at)-startTimeout))
		}
	}
	return shortest
}

// timeSinceReconnect returns the time since the role's running processes got replies again on all links that
// faults had broken.
//
// A client may wait twenty or thirty seconds for the rest of a broken handshake. An event that is missing during
// that wait is not lost. If a process still has no reply [MaxTimeToConnect] after the fault ended, the function assumes
// that the process gave up at that point.
func timeSinceReconnect(h []Event, stalls []Stall, role faults.Role, at time.Duration) time.Duration {
	broken := map[string]time.Duration{} // by link: the time of its last fault event
	lastReconnect := time.Duration(0)
	for _, e := range h {
		if e.At > at {
			break
		}
		switch f, p, w := e.Fault, e.Process, e.Wire; {
		case f != nil && RoleOf(f.On) == role && ServerOf(f.On) != "":
			if _, isBroken := broken[f.On]; isBroken || f.What == FaultFired {
				broken[f.On] = e.At
			}
		case p != nil && p.Ended():
			maps.DeleteFunc(broken, func(link string, _ time.Duration) bool { return InstanceOf(link) == p.Instance })
		case w != nil && w.What == WireReply:
			if _, isBroken := broken[w.Link]; isBroken {
				delete(broken, w.Link)
				lastReconnect = e.At
			}
		}
	}
	shortest := ElapsedSinceLastStall(stalls, lastReconnect, at)
	for _, since := range broken {
		shortest = min(shortest, max(0, ElapsedSinceLastStall(stalls, since, at)-MaxTimeToConnect))
	}
	return shortest
}
