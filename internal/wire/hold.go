package wire

import "github.com/outboxtest/outboxtest/faults"

// NextHold keeps back one request that no fault of the scenario names: the next
// one of a label on a link. It serves workloads whose transactions overlap.
type NextHold struct {
	board *Board
	fault *armed
	held  chan struct{}
}

// HoldNext keeps back the next request with the label on the link, or the one behind so many
// others, from its moment before until Release. Only that connection waits. The caller knows
// that no such request is under way.
func (b *Board) HoldNext(name faults.Link, label string, skip int) *NextHold {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 1
	if l := b.links[name]; l != nil {
		n = l.tally.link.of(label).peek()
	}
	point := faults.Point{Link: name, Label: label, N: n + skip, Moment: faults.Before}
	h := &NextHold{board: b, held: make(chan struct{})}
	h.fault = &armed{index: -1, fault: faults.Fault{At: &point, Do: faults.Hold}, state: StateArmed, silent: func() { close(h.held) }}
	b.watches[label] = append(b.watches[label], &watch{fault: h.fault, use: useAt, point: point})
	return h
}

// Held returns a channel that is closed when the request is at the proxy.
func (h *NextHold) Held() <-chan struct{} { return h.held }

// Release lets the request go on, or keeps none when none came. Releasing
// twice is harmless.
func (h *NextHold) Release() {
	b := h.board
	b.mu.Lock()
	defer b.mu.Unlock()
	switch h.fault.state {
	case StateArmed:
		h.fault.state = StateDisarmed
	case StateFired, striking:
		h.fault.state = StateHealed
	}
	b.changed()
	b.rouse()
}
