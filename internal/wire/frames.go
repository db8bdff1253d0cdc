package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// read decodes the frame that starts at offset off in the buffer. It returns false if too little of the frame has
// arrived, or if the codec cannot decode the frame.
func (h *direction) read(off int) (w queuedFrame, ok bool) {
	if off >= len(h.pending) {
		return w, false
	}
	c, p := h.conn, h.pending[off:]
	n, err := c.codec.Split(h.dir, p)
	if err == nil {
		need := min(n, frame.MaxRead)
		if n <= 0 || len(p) < need {
			return w, false
		}
		w.remaining = n
		w.events, err = c.codec.Read(h.dir, p[:need])
	}
	if err != nil {
		c.board.options.Log.Debug("connection turned opaque", "link", c.link.name.String(), "conn", c.id, "error", err)
		c.turnOpaque(err)
		return w, false
	}
	for i := range w.events {
		c.noteConnectionInfo(&w.events[i])
	}
	return w, true
}

// readAhead decodes one more frame behind the queued frames.
func (h *direction) readAhead() bool {
	last := &h.queue[len(h.queue)-1]
	if !last.complete {
		if h.queued > len(h.pending) {
			return false
		}
		h.matchFaults(last)
		return true
	}
	w, ok := h.read(h.queued)
	if !ok {
		return false
	}
	h.enqueue(w)
	if h.queued <= len(h.pending) {
		h.matchFaults(&h.queue[len(h.queue)-1])
	}
	return true
}

// passesUnmatched reports whether a frame can be forwarded at once. Such a frame neither starts nor ends a
// request, and is not part of a withheld reply.
func (h *direction) passesUnmatched(events []frame.Event) bool {
	for i := range events {
		if e := &events[i]; e.Kind != frame.Part || h.withholdsEvent(e) {
			return false
		}
	}
	return true
}

// withholds reports whether the frame is part of a reply that must wait until the whole reply has reached the
// proxy.
func (h *direction) withholds(w *queuedFrame) bool {
	for i := range w.events {
		if e := &w.events[i]; e.Kind == frame.Part && h.withholdsEvent(e) || e.Kind == frame.Reply && !w.complete && h.withholdsEvent(e) {
			return true
		}
	}
	return false
}

func (h *direction) withholdsEvent(e *frame.Event) bool {
	if h.dir != frame.FromServer || h.conn.withheld == 0 || e.Exchange == 0 {
		return false
	}
	x := h.conn.open[e.Exchange]
	return x != nil && x.withheld
}

// matchFaults numbers the events of a complete frame and fires the faults that match them. The order of the steps
// matters. First a fault blocks its links, then the held frame is reported, and then the fault is reported.
func (h *direction) matchFaults(w *queuedFrame) {
	c := h.conn
	w.complete = true
	var fires []*armedFault
	for _, e := range w.events {
		m, moment, ok := c.numberEvent(e)
		if !ok {
			continue
		}
		w.numbered = append(w.numbered, m)
		hits, holders := c.board.watches.match(c, &m, moment)
		fires = append(fires, hits...)
		w.holders = append(w.holders, holders...)
	}
	if c.frozen() || w.held() {
		w.observedAsHeld = true
		for i := range w.numbered {
			m := &w.numbered[i]
			c.observe(heldObservation(m), m)
			if m.event.Kind == frame.Request {
				m.x.held = true
			}
		}
	}
	for _, f := range fires {
		f.announce()
	}
}

func heldObservation(m *numberedEvent) string {
	if m.event.Kind == frame.Reply {
		return Answered
	}
	return Held
}

// observePassing reports that a frame is forwarded, and fires the faults that wait for the moment "after". These
// faults block their links at once, but are reported only after the frame has been written.
func (h *direction) observePassing(w *queuedFrame) (fires []*armedFault) {
	c := h.conn
	for i := range w.numbered {
		m := &w.numbered[i]
		if w.observedAsHeld {
			c.observe(Released, m)
		}
		if c.observePassing(m) {
			hits, _ := c.board.watches.match(c, m, faults.After)
			fires = append(fires, hits...)
		}
	}
	return fires
}

// discard drops the buffered bytes. It still decodes the server's replies, because a commit takes effect even if
// the client never receives the reply.
func (h *direction) discard() {
	c := h.conn
	for i := range h.queue {
		w := &h.queue[i]
		h.undecodable = h.undecodable || !w.complete
		for j := range w.numbered {
			if m := &w.numbered[j]; w.observedAsHeld || m.event.Kind == frame.Reply {
				if !w.observedAsHeld {
					c.observe(Answered, m)
				}
				c.observe(Dropped, m)
			}
		}
	}
	rest := h.pending[min(h.queued, len(h.pending)):]
	h.queue, h.queued, h.pending = nil, 0, nil
	if c.opaque || h.dir == frame.FromClient || h.closed && len(c.open) == 0 {
		return
	}
	for !h.undecodable && len(rest) > 0 {
		n, err := c.codec.Split(h.dir, rest)
		if err != nil || n > frame.MaxRead {
			h.undecodable = true
			return
		}
		if n <= 0 || n > len(rest) {
			h.pending = rest
			return
		}
		events, err := c.codec.Read(h.dir, rest[:n])
		rest = rest[n:]
		h.undecodable = err != nil
		for _, e := range events {
			c.noteConnectionInfo(&e)
			// The request keeps its number, even if the reply shows that it was idle. Otherwise the numbers of
			// later requests would depend on a race between the reply and the fault.
			if x := c.open[e.Exchange]; x != nil && !x.held && e.Kind == frame.Reply {
				m := numberedEvent{event: e, x: x, label: x.label, n: x.n}
				delete(c.open, e.Exchange)
				c.observe(Answered, &m)
				c.observe(Dropped, &m)
			}
		}
	}
}
