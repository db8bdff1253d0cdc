package wire

import "github.com/outboxtest/outboxtest/faults"

// NextHold holds back the next request with a given label on a link. It is not a fault of the scenario: workloads
// use it to make transactions overlap.
type NextHold struct {
	board *Board
	fault *armedFault
	held  chan struct{}
}

// HoldNext lets skip requests with the label pass on the link, and holds the next one until Release. Only that
// request's connection waits. The caller must know that no such request is in progress.
func (b *Board) HoldNext(name faults.Link, label string, skip int) *NextHold {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 1
	if l := b.network.links[name]; l != nil {
		n = l.counters.link.of(label).peek()
	}
	point := faults.Point{Link: name, Label: label, N: n + skip, Moment: faults.Before}
	h := &NextHold{board: b, held: make(chan struct{})}
	h.fault = &armedFault{board: b, index: -1, fault: faults.Fault{At: &point, Do: faults.Hold}, state: StateArmed, onFired: func() { close(h.held) }}
	b.watches.add(&watch{fault: h.fault, use: useAt, point: point})
	return h
}

// Held returns a channel that is closed when the request is at the proxy.
func (h *NextHold) Held() <-chan struct{} { return h.held }

// Release lets the held request continue, or cancels the hold if no request came. A second call does nothing.
func (h *NextHold) Release() {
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
	b.network.wakePipes()
}
