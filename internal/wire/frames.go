package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// decodeFrameAt decodes the frame that starts at offset off in the buffer. It returns false if too little of the frame has
// arrived, or if the codec cannot decode the frame.
func (h *connDirection) decodeFrameAt(off int) (w queuedFrame, ok bool) {
	c := h.conn
	if h.dir == frame.FromServer {
		h.buffer = c.editor.editReplyAt(h.buffer, off)
	}
	if off >= len(h.buffer) {
		return w, false
	}
	p := h.buffer[off:]
	n, err := c.codec.Split(h.dir, p)
	if err == nil {
		need := min(n, frame.MaxRead)
		if n <= 0 || len(p) < need {
			return w, false
		}
		w.bytesLeftToForward = n
		w.events, err = c.codec.Read(h.dir, p[:need])
		c.editor.markDecoded(h.dir, n)
	}
	if err != nil {
		c.board.options.Log.Debug("connection turned opaque", "link", c.link.name.String(), "conn", c.id, "error", err)
		c.stopDecoding(err)
		return w, false
	}
	for i := range w.events {
		c.recordConnectionInfo(&w.events[i])
	}
	return w, true
}

// decodeNextFrameAhead decodes the frame that follows the last queued frame.
func (h *connDirection) decodeNextFrameAhead() bool {
	last := &h.frameQueue[len(h.frameQueue)-1]
	if !last.isFullyReceived {
		if h.queuedBytes > len(h.buffer) {
			return false
		}
		h.fireFaultsForFrame(last)
		return true
	}
	w, ok := h.decodeFrameAt(h.queuedBytes)
	if !ok {
		return false
	}
	h.enqueueFrame(w)
	if h.queuedBytes <= len(h.buffer) {
		h.fireFaultsForFrame(&h.frameQueue[len(h.frameQueue)-1])
	}
	return true
}

// canForwardImmediately reports whether a frame can be forwarded at once. Such a frame neither starts nor ends a
// request, and is not part of a withheld reply.
func (h *connDirection) canForwardImmediately(events []frame.Event) bool {
	for i := range events {
		if e := &events[i]; e.Kind != frame.Part || h.mustWithholdEvent(e) {
			return false
		}
	}
	return true
}

// mustWithholdFrame reports whether the frame is part of a reply that must wait until the whole reply has reached the
// proxy.
func (h *connDirection) mustWithholdFrame(w *queuedFrame) bool {
	for i := range w.events {
		if e := &w.events[i]; e.Kind == frame.Part && h.mustWithholdEvent(e) || e.Kind == frame.Reply && !w.isFullyReceived && h.mustWithholdEvent(e) {
			return true
		}
	}
	return false
}

func (h *connDirection) mustWithholdEvent(e *frame.Event) bool {
	if h.dir != frame.FromServer || h.conn.withheldReplyCount == 0 || e.Exchange == 0 {
		return false
	}
	x := h.conn.openRequestsByID[e.Exchange]
	return x != nil && x.isReplyWithheld
}

// fireFaultsForFrame assigns request numbers to the events of a complete frame, and fires the faults that match these
// events. The order of the steps matters. First a fault blocks its links, then the held frame is reported, and
// then the fault is reported.
func (h *connDirection) fireFaultsForFrame(w *queuedFrame) {
	c := h.conn
	w.isFullyReceived = true
	var fires []*armedFault
	for _, e := range w.events {
		m, moment, ok := c.assignRequestNumber(e)
		if !ok {
			continue
		}
		if h.dir == frame.FromClient {
			h.reportSent(w, e)
			c.refusePoison(&m)
		}
		hits, holders := c.board.triggers.fireMatchingFaults(c, &m, moment)
		if h.dir == frame.FromClient {
			c.continueLastingRefusals(&m)
		}
		w.numberedEvents = append(w.numberedEvents, m)
		fires = append(fires, hits...)
		w.holdingFaults = append(append(w.holdingFaults, holders...), c.holdersOfMessage(&m)...)
		w.holdingFaults = append(w.holdingFaults, c.delayedStopsHolding(&m)...)
	}
	if c.isBlocked() || w.isHeldByFault() {
		w.wasReportedAsHeld = true
		for i := range w.numberedEvents {
			m := &w.numberedEvents[i]
			c.notifyObserver(observationKindWhenHeld(m), m)
			if m.event.Kind == frame.Request {
				m.exchange.isRequestHeld = true
			}
		}
	}
	for _, f := range fires {
		f.reportFired()
	}
}

func observationKindWhenHeld(m *numberedEvent) string {
	if m.event.Kind == frame.Reply {
		return Answered
	}
	return Held
}

// reportForwarded reports that a frame is forwarded, and fires the faults that wait for the moment "after". These
// faults block their links at once, but are reported only after the frame has been written.
func (h *connDirection) reportForwarded(w *queuedFrame) (fires []*armedFault) {
	c := h.conn
	for i := range w.numberedEvents {
		m := &w.numberedEvents[i]
		if w.wasReportedAsHeld {
			c.notifyObserver(Released, m)
		}
		if c.reportForwarded(m) {
			hits, _ := c.board.triggers.fireMatchingFaults(c, m, faults.After)
			fires = append(fires, hits...)
		}
	}
	return fires
}

// discardBuffer drops the buffered bytes. The server's replies in these bytes are still decoded, because a commit
// takes effect even if the client never receives the reply.
func (h *connDirection) discardBuffer() {
	c := h.conn
	for i := range h.frameQueue {
		w := &h.frameQueue[i]
		h.cannotDecodeDiscardedBytes = h.cannotDecodeDiscardedBytes || !w.isFullyReceived
		for j := range w.numberedEvents {
			if m := &w.numberedEvents[j]; w.wasReportedAsHeld || m.event.Kind == frame.Reply {
				if !w.wasReportedAsHeld {
					c.notifyObserver(Answered, m)
				}
				c.notifyObserver(Dropped, m)
			}
		}
	}
	rest := h.buffer[min(h.queuedBytes, len(h.buffer)):]
	h.frameQueue, h.queuedBytes, h.buffer = nil, 0, nil
	if c.isUndecodable || h.dir == frame.FromClient || h.receiverClosed && len(c.openRequestsByID) == 0 {
		return
	}
	for !h.cannotDecodeDiscardedBytes {
		if rest = c.editor.editReplyAt(rest, 0); len(rest) == 0 {
			return
		}
		n, err := c.codec.Split(h.dir, rest)
		if err != nil || n > frame.MaxRead {
			h.cannotDecodeDiscardedBytes = true
			return
		}
		if n <= 0 || n > len(rest) {
			h.buffer = rest
			return
		}
		events, err := c.codec.Read(h.dir, rest[:n])
		c.editor.markDecoded(h.dir, n)
		if len(events) > 0 && events[0].ShutdownNotice != "" {
			h.discardedShutdownNotice = rest[:n:n]
		}
		rest = rest[n:]
		h.cannotDecodeDiscardedBytes = err != nil
		for _, e := range events {
			c.recordConnectionInfo(&e)
			// The request keeps its number, even if the reply shows that it was idle. Otherwise the numbers of
			// later requests would depend on a race between the reply and the fault.
			if x := c.openRequestsByID[e.Exchange]; x != nil && !x.isRequestHeld && e.Kind == frame.Reply {
				m := numberedEvent{event: e, exchange: x, label: x.label, number: x.sequenceNumber}
				x.markInjectedError(&m.event)
				delete(c.openRequestsByID, e.Exchange)
				c.notifyObserver(Answered, &m)
				c.notifyObserver(Dropped, &m)
			}
		}
	}
}
