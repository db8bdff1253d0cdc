package wire

import "github.com/outboxtest/outboxtest/faults"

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
	point := faults.Point{Link: name, Label: label, N: n + skip, Moment: faults.Before}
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
