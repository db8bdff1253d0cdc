package wire

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// State says whether a scheduled fault is waiting, has fired, or has ended.
type State string

// A scheduled fault is in one of these states.
const (
	StateArmed    State = "armed"    // the fault may still fire
	StateFired    State = "fired"    // the fault has fired
	StateReleased State = "released" // a hold fired, and has released its request
	StateHealed   State = "healed"   // a fault with a lasting effect has fired, and that effect has ended
	StateDisarmed State = "disarmed" // the fault was cancelled before it could fire, or could not have its effect
)

// stateFiring is the state of a fault that has blocked its links but has not been reported yet. Callers of the
// package see this state as StateFired.
const stateFiring State = "firing"

// Status holds a fault and its current state.
type Status struct {
	Fault faults.Fault
	State State
	// NotFiredReason is the reason why the fault did not fire, if the reason is known. It is empty if the fault fired.
	NotFiredReason string
	// IsImpossible is true if the fault can never fire with this target.
	IsImpossible bool
	// HasLeaked is true if a proxy has forwarded bytes that the fault should have stopped.
	HasLeaked bool
}

// Fired reports whether the fault fired as named, even if it was healed afterwards.
func (s Status) Fired() bool {
	return s.State != StateArmed && s.State != StateDisarmed && !s.HasLeaked
}

// FaultStatuses returns the status of every fault, in the order in which the faults were added.
func (b *Board) FaultStatuses() []Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make([]Status, 0, len(b.faults))
	for _, f := range b.faults {
		s := Status{Fault: f.fault, State: f.state, IsImpossible: f.isImpossible, HasLeaked: f.leakedBytes > 0}
		if s.State == stateFiring {
			s.State = StateFired
		}
		if !s.Fired() {
			s.NotFiredReason = f.whyNotFired()
		}
		all = append(all, s)
	}
	return all
}

// whyNotFired explains why the fault has not fired.
func (f *armedFault) whyNotFired() string {
	if f.leakedBytes > 0 {
		return f.describeLeak()
	}
	if f.notFiredReason != "" {
		return f.notFiredReason
	}
	if f.fault.IsDuringPrevious() {
		return "the fault before it did not reach the end of its downtime"
	}
	if f.fault.At == nil {
		if f.board.network.linksByName[f.fault.On] == nil && f.fault.Do.Traits().ActsOn == faults.ALink {
			return fmt.Sprintf("there is no link %s", f.fault.On)
		}
		return fmt.Sprintf("the clock did not come to %v", f.fault.Clock)
	}
	p := f.trigger.point
	s, opaque, known := f.board.network.requestCountersOf(p.Link)
	if !known {
		return fmt.Sprintf("there is no link %s", p.Link)
	}
	var text string
	ofAnyCall := p
	ofAnyCall.For = ""
	name, seen, ignored := label.Of(p.Label), s.countOf(p), f.trigger.ignoredCount
	switch {
	case f.trigger.awaitsCall:
		text = "the app never got the request for " + p.For
	case seen == 0:
		text = fmt.Sprintf("%s was not seen on %s, where there were %s", ofAnyCall.Meaning(), p.Link, s)
	case seen <= ignored:
		text = fmt.Sprintf("%s was seen on %s only before the fault's turn, %s", ofAnyCall.Meaning(), p.Link, formatOccurrenceCount(seen))
	case seen-ignored < p.N:
		text = fmt.Sprintf("%s was seen %s on %s, and #%d never came", p.Meaning(), formatOccurrenceCount(seen-ignored), p.Link, p.N)
	case name.IsIdleOnlyByReply() && p.Moment == faults.Before:
		text = fmt.Sprintf("only the reply tells that %q is idle: it has no moment before", name.WithoutIdle())
	default:
		text = fmt.Sprintf("%s #%d came on %s, and its moment %s did not", p.Meaning(), p.N, p.Link, p.Moment)
	}
	if opaque > 0 {
		text += fmt.Sprintf(" (%d connections of it could not be read)", opaque)
	}
	return text
}

func formatOccurrenceCount(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// String lists each label together with the number of requests that had that label.
func (s labelCounters) String() string {
	var all []string
	for label, c := range s {
		if c.usedNumberCount() > 0 {
			all = append(all, fmt.Sprintf("%q %s", label, formatOccurrenceCount(c.usedNumberCount())))
		}
	}
	if len(all) == 0 {
		return "no exchanges at all"
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// LinkState is a snapshot of a link's connections and request counts.
type LinkState struct {
	// Readable is the number of open connections that the codec can decode, and Opaque is the number that it
	// cannot decode. Neither number includes cancel requests, connections that are closing, or connections of
	// killed processes.
	Readable, Opaque int
	// InFlightRequestCount is the number of requests whose reply has not been forwarded yet. It includes requests that the
	// proxy holds back.
	InFlightRequestCount int
	// HeldFrameCount is the number of frames that faults currently hold back.
	HeldFrameCount int
	// IsBlockedByFault is true while a fault blocks all traffic on the link.
	IsBlockedByFault bool
	// CompletedRequestsByLabel is a map from a label to the total number of completed requests with that label.
	CompletedRequestsByLabel map[string]int
	// BackendIDs lists the ids that the server gave to the link's connections, including closed connections.
	BackendIDs []uint64
	// TotalUndecodableConns is the total number of connections that the codec has failed to decode, including closed
	// connections.
	TotalUndecodableConns int
}

// LinkState returns the state of a link, or the zero value if there is no such link.
func (b *Board) LinkState(name faults.Link) LinkState {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.network.linksByName[name]
	if l == nil {
		return LinkState{}
	}
	s := LinkState{
		IsBlockedByFault:         l.isBlocked(),
		CompletedRequestsByLabel: make(map[string]int),
		BackendIDs:               slices.Clone(l.backendIDs),
		TotalUndecodableConns:    l.undecodableConnCount,
	}
	for label, c := range l.requestCounters.link {
		if c.completedCount > 0 {
			s.CompletedRequestsByLabel[label] = c.completedCount
		}
	}
	for _, c := range l.liveConns() {
		if c.isUndecodable {
			s.Opaque++
		} else {
			s.Readable++
		}
		s.InFlightRequestCount += len(c.openRequestsByID)
		s.HeldFrameCount += c.toServer.heldFrameCount() + c.toClient.heldFrameCount()
	}
	return s
}

// heldFrameCount returns the number of frames that faults currently hold back.
func (h *connDirection) heldFrameCount() (n int) {
	for i := range h.frameQueue {
		if h.frameQueue[i].wasReportedAsHeld {
			n++
		}
	}
	return n
}

// InFlightRequestCount returns how many requests of a role's running instances still wait for their reply. It includes
// requests that the proxy holds back.
func (b *Board) InFlightRequestCount(role string) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.linksByName {
		if l.name.Role != role {
			continue
		}
		for _, c := range l.liveConns() {
			n += len(c.openRequestsByID)
		}
	}
	return n
}

// AllBackendIDs returns the ids that the servers gave to all connections so far. Any other connection that a server
// lists has bypassed the proxies.
func (b *Board) AllBackendIDs() map[faults.Server][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[faults.Server][]uint64{}
	for _, l := range b.network.linksByName {
		all[l.name.Server] = append(all[l.name.Server], l.backendIDs...)
	}
	return all
}

// LiveBackendIDs returns the ids that the servers gave to the connections of running clients. Any other connection that a
// server lists was left behind by a dead client.
func (b *Board) LiveBackendIDs() map[faults.Server][]uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[faults.Server][]uint64{}
	for _, l := range b.network.linksByName {
		for c := range l.conns {
			if c.isLive() && c.backendID != 0 {
				all[l.name.Server] = append(all[l.name.Server], c.backendID)
			}
		}
	}
	return all
}
