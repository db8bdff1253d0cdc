package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// RequestHold holds back the next request with a given label on a link. Workloads use such a hold to make two
// transactions run concurrently. The hold does not count as a fault of the scenario.
type RequestHold struct {
	board      *Board
	fault      *armedFault
	heldSignal chan struct{}
}

// HoldNextRequest holds back one request with the given label on the link until Release is called. The parameter skip is
// the number of such requests to let through first. Other connections of the link keep working. Call this method only
// when no request with this label is in progress.
func (b *Board) HoldNextRequest(name faults.Link, label string, skip int) *RequestHold {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 1
	if l := b.network.linksByName[name]; l != nil {
		n = l.requestCounters.link.counterFor(label).peekNextNumber()
	}
	return b.holdAt(faults.Point{Link: name, Label: label, N: n + skip, Moment: faults.Before})
}

// HoldNextCommit is like [Board.HoldNextRequest] for the commits of the transactions that make an access.
func (b *Board) HoldNextCommit(name faults.Link, commitLabel string, of faults.Access, skip int) *RequestHold {
	b.mu.Lock()
	defer b.mu.Unlock()
	point := faults.Point{Link: name, Label: commitLabel, Of: of, Moment: faults.Before}
	point.N = b.network.countRequestsWithFinalNumber(point) + 1 + skip
	return b.holdAt(point)
}

func (b *Board) holdAt(point faults.Point) *RequestHold {
	h := &RequestHold{board: b, heldSignal: make(chan struct{})}
	h.fault = &armedFault{board: b, index: -1, fault: faults.Fault{At: &point, Do: faults.Hold}, state: StateArmed, onFired: func() { close(h.heldSignal) }}
	b.triggers.add(&faultTrigger{fault: h.fault, purpose: purposeFire, point: point})
	return h
}

// Held returns a channel that is closed when the proxy starts to hold back the request.
func (h *RequestHold) Held() <-chan struct{} { return h.heldSignal }

// Release lets the held request continue, or cancels the hold if no request came. A second call does nothing.
func (h *RequestHold) Release() {
	b := h.board
	b.mu.Lock()
	defer b.mu.Unlock()
	switch h.fault.state {
	case StateArmed:
		h.fault.state = StateDisarmed
	case StateFired, stateFiring:
		h.fault.state = StateHealed
	}
	b.notifyChange()
	b.network.wakeForwarders()
}

// MessageHold holds back the messages or the request that a function selects. The hold does not count as a fault of
// the scenario.
type MessageHold struct {
	board   *Board
	selects func(*conn, numberedEvent) bool
	// fault makes the frames wait in the same way as a hold fault does.
	fault      *armedFault
	heldSignal chan struct{}
}

// HoldMessages holds back every message that the function selects, until Release is called. A connection on which a
// message waits forwards nothing else in that direction. The Board calls the function while it holds its lock.
func (b *Board) HoldMessages(selects func(faults.Link, label.Kind, *frame.Message) bool) *MessageHold {
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		return m.event.Message != nil && selects(c.link.name, label.KindOf(m.label), m.event.Message)
	})
}

// HoldPublishes holds back the publishes of a role, but not the answers to them, until Release is called.
func (b *Board) HoldPublishes(role faults.Role, except ...faults.Server) *MessageHold {
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		isOnLink := c.link.name.Is(role) && !slices.Contains(except, c.link.name.Server)
		isFromClient := m.event.Kind == frame.Request || m.event.Kind == frame.OneWay
		return isFromClient && label.KindOf(m.label) == label.KindPublish && isOnLink
	})
}

// HoldCommitAnswers keeps a role from hearing that its transactions have committed, until Release is called.
func (b *Board) HoldCommitAnswers(role faults.Role) *MessageHold {
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		isOnLink := c.link.name.Is(role) && c.link.name.Server == faults.Postgres
		return isOnLink && m.event.Kind == frame.Reply && m.event.TransactionOutcome == "commit"
	})
}

// HoldRowsFoundBy holds back the answers to a role's reads with these fingerprints, unless they are idle, until Release is called.
func (b *Board) HoldRowsFoundBy(role faults.Role, isWatched map[uint32]bool) *MessageHold {
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		hasRows := m.event.Kind == frame.Reply && !m.event.Idle && label.KindOf(m.label) == label.KindSelect
		return hasRows && c.link.name.Is(role) && isWatched[m.event.Fingerprint]
	})
}

// HoldRequestWhere holds back the first request on the link that the function selects, until Release is called. The function
// gets the number of the request's connection. The Board calls it while it holds its lock.
func (b *Board) HoldRequestWhere(name faults.Link, selects func(conn int, request label.Label) bool) *MessageHold {
	isFound := false
	return b.addMessageHold(func(c *conn, m numberedEvent) bool {
		if isFound || c.link.name != name || m.event.Kind != frame.Request {
			return false
		}
		isFound = selects(c.id, label.Of(m.label))
		return isFound
	})
}

func (b *Board) addMessageHold(selects func(*conn, numberedEvent) bool) *MessageHold {
	b.mu.Lock()
	defer b.mu.Unlock()
	h := &MessageHold{board: b, selects: selects, heldSignal: make(chan struct{})}
	h.fault = &armedFault{board: b, index: -1, fault: faults.Fault{Do: faults.Hold}, state: StateArmed}
	b.messageHolds = append(b.messageHolds, h)
	return h
}

// Held returns a channel that is closed when the proxies hold back the first message.
func (h *MessageHold) Held() <-chan struct{} { return h.heldSignal }

// IsHeld reports whether a message is waiting.
func (h *MessageHold) IsHeld() bool {
	h.board.mu.Lock()
	defer h.board.mu.Unlock()
	return h.fault.state == StateFired
}

// Release lets the held messages continue, and ends the hold. A second call does nothing.
func (h *MessageHold) Release() {
	b := h.board
	b.mu.Lock()
	defer b.mu.Unlock()
	h.fault.state = StateHealed
	b.messageHolds = slices.DeleteFunc(b.messageHolds, func(other *MessageHold) bool { return other == h })
	b.notifyChange()
	b.network.wakeForwarders()
}

// holdersOfMessage returns the holds that select the message of an event. The caller must hold Board.mu.
func (c *conn) holdersOfMessage(m *numberedEvent) (holders []*armedFault) {
	for _, h := range c.board.messageHolds {
		if !h.selects(c, *m) {
			continue
		}
		if h.fault.state == StateArmed {
			h.fault.state = StateFired
			close(h.heldSignal)
		}
		holders = append(holders, h.fault)
	}
	return holders
}
