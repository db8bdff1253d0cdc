package wire

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
)

// State is what became of an armed fault.
type State string

// The states of a fault.
const (
	StateArmed    State = "armed"    // it may still fire
	StateFired    State = "fired"    // it fired
	StateReleased State = "released" // a hold fired, and its until has passed
	StateHealed   State = "healed"   // a fault that lasts fired, and was healed
	StateDisarmed State = "disarmed" // it was healed before it could fire
)

// stateFiring is the state of a fault that has frozen its links but has not been announced yet. Callers see it as
// fired.
const stateFiring State = "firing"

// Status is a fault and what became of it.
type Status struct {
	Fault faults.Fault
	State State
	// Why explains why a fault did not fire, as far as the board knows. It is empty if the fault fired.
	Why string
}

// Fired reports whether the fault fired, even if it was healed afterwards.
func (s Status) Fired() bool { return s.State != StateArmed && s.State != StateDisarmed }

// Faults reports on every fault, in the order of Arm.
func (b *Board) Faults() []Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make([]Status, 0, len(b.faults))
	for _, f := range b.faults {
		s := Status{Fault: f.fault, State: f.state}
		if s.State == stateFiring {
			s.State = StateFired
		}
		if !s.Fired() {
			s.Why = f.whyNotFired()
		}
		all = append(all, s)
	}
	return all
}

// whyNotFired explains why the fault has not fired.
func (f *armedFault) whyNotFired() string {
	if f.missReason != "" {
		return f.missReason
	}
	if f.fault.At == nil {
		if f.board.network.links[f.fault.On] == nil && !f.fault.Do.OnProcess() {
			return fmt.Sprintf("there is no link %s", f.fault.On)
		}
		return fmt.Sprintf("the clock did not come to %v", f.fault.Clock)
	}
	p := pointsOf(f.fault)[0].point
	s, opaque, known := f.board.network.countersOf(p.Link)
	if !known {
		return fmt.Sprintf("there is no link %s", p.Link)
	}
	var text string
	c := s[p.Label]
	name := label.Of(p.Label)
	switch {
	case c == nil || c.used() == 0:
		text = fmt.Sprintf("%q was not seen on %s, where there were %s", p.Label, p.Link, s)
	case c.used() <= f.skippedOccurrences:
		text = fmt.Sprintf("%q was seen on %s only before the fault's turn, %s", p.Label, p.Link, formatTimes(c.used()))
	case c.used()-f.skippedOccurrences < p.N:
		text = fmt.Sprintf("%q was seen %s on %s, and #%d never came", p.Label, formatTimes(c.used()-f.skippedOccurrences), p.Link, p.N)
	case name.Idle() && p.Moment == faults.Before && !name.EndsTransaction() && name.WithoutIdle() != label.Sync:
		text = fmt.Sprintf("only the reply tells that %q is idle: it has no moment before", name.WithoutIdle())
	default:
		text = fmt.Sprintf("%q #%d came on %s, and its moment %s did not", p.Label, p.N, p.Link, p.Moment)
	}
	if opaque > 0 {
		text += fmt.Sprintf(" (%d connections of it could not be read)", opaque)
	}
	return text
}

func formatTimes(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// String lists the labels with how often each was seen.
func (s labelCounters) String() string {
	var all []string
	for label, c := range s {
		if c.used() > 0 {
			all = append(all, fmt.Sprintf("%q %s", label, formatTimes(c.used())))
		}
	}
	if len(all) == 0 {
		return "no exchanges at all"
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// LinkState is what a link carries now, and what it has carried.
type LinkState struct {
	// Readable counts the live connections that the codec can read, and Opaque those that it cannot. Neither
	// counts cancel requests, closing connections, or connections of killed processes.
	Readable, Opaque int
	// InFlight are the requests, held or delivered, whose reply has not passed.
	InFlight int
	// Held are the frames that faults keep back: requests, replies, messages.
	Held int
	// Frozen is true while a fault blocks all traffic on the link.
	Frozen bool
	// Completed counts the finished exchanges by label, since the board was created.
	Completed map[string]int
	// Backends are the server's own ids of the connections so far.
	Backends []uint64
	// EverOpaque counts the connections that turned opaque so far.
	EverOpaque int
}

// State returns the state of a link, or the zero value if there is no such link.
func (b *Board) State(name faults.Link) LinkState {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.network.links[name]
	if l == nil {
		return LinkState{}
	}
	s := LinkState{
		Frozen:     l.frozen(),
		Completed:  make(map[string]int),
		Backends:   slices.Clone(l.backends),
		EverOpaque: l.opaqueConns,
	}
	for label, c := range l.counters.link {
		if c.done > 0 {
			s.Completed[label] = c.done
		}
	}
	for _, c := range l.liveConns() {
		if c.opaque {
			s.Opaque++
		} else {
			s.Readable++
		}
		s.InFlight += len(c.open)
		s.Held += c.up.held() + c.down.held()
	}
	return s
}

// held counts the frames that a fault keeps back.
func (h *direction) held() (n int) {
	for i := range h.queue {
		if h.queue[i].observedAsHeld {
			n++
		}
	}
	return n
}

// InFlight counts the requests, held or delivered, whose reply has not passed,
// on all links of a role's living instances.
func (b *Board) InFlight(role string) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.links {
		if l.name.Role != role {
			continue
		}
		for _, c := range l.liveConns() {
			n += len(c.open)
		}
	}
	return n
}

// Backends returns the ids that the servers gave to all connections so far. Any other connection that a server
// lists has bypassed the proxies.
func (b *Board) Backends() map[faults.Server][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[faults.Server][]uint64{}
	for _, l := range b.network.links {
		all[l.name.Server] = append(all[l.name.Server], l.backends...)
	}
	return all
}

// Living returns the ids that the servers gave to the connections of running clients. Any other connection that a
// server lists was left by a dead client.
func (b *Board) Living() map[faults.Server][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[faults.Server][]uint64{}
	for _, l := range b.network.links {
		for c := range l.conns {
			if c.live() && c.backend != 0 {
				all[l.name.Server] = append(all[l.name.Server], c.backend)
			}
		}
	}
	return all
}
