package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxBuffered is how many bytes one direction buffers at the proxy before it stops reading from the socket. The
// buffer is large enough for all bytes that a codec needs to decode one frame.
const maxBuffered = 4 * frame.MaxRead

// direction is the state of one direction of a connection. Its pipe is the goroutine that forwards the bytes.
// Board.mu guards all fields, but the pipe writes to the socket without holding that lock.
type direction struct {
	conn        *conn
	dir         frame.Direction
	wake        chan struct{} // signals the pipe to check its state again
	sourceEnded chan struct{} // closed when the source has ended

	pending     []byte        // bytes at the proxy that have not passed yet
	queue       []queuedFrame // the decoded frames at the start of buffer
	queued      int           // the total length of the queued frames; a long frame may extend beyond buffer
	eof         bool          // the source has ended
	closed      bool          // the destination is being closed
	undecodable bool          // discard can no longer decode the bytes that it drops

	out delivery // the bytes that may pass; only the pipe uses this field
}

// queuedFrame is a frame that has been decoded but not yet forwarded.
type queuedFrame struct {
	remaining      int           // bytes still to pass
	events         []frame.Event // the decoded content of the frame
	complete       bool          // the whole frame is at the proxy, and numberedEvents is filled
	numbered       []numberedEvent
	holders        []*armedFault // faults that keep it back
	observedAsHeld bool          // the observer was told that the frame is held
}

func (w *queuedFrame) held() bool { return slices.ContainsFunc(w.holders, (*armedFault).holds) }

func (h *direction) init(c *conn, dir frame.Direction) {
	h.conn, h.dir = c, dir
	h.wake = make(chan struct{}, 1)
	h.sourceEnded = make(chan struct{})
}

// opposite returns the opposite direction of the connection.
func (h *direction) opposite() *direction {
	if h.dir == frame.FromClient {
		return &h.conn.down
	}
	return &h.conn.up
}

func (h *direction) wakePipe() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// receive buffers bytes from the source. It keeps the slice, because Toxiproxy allocates a new one for each chunk.
func (h *direction) receive(p []byte) {
	if h.conn.rewriter != nil {
		p = h.conn.rewriter.Rewrite(h.dir, p)
	}
	if len(h.pending) == 0 {
		h.pending = p
		return
	}
	h.pending = append(h.pending, p...)
}

// finish records that the sender has closed its side of the connection.
func (h *direction) finish() {
	if h.eof {
		return
	}
	if h.conn.rewriter != nil {
		h.pending = append(h.pending, h.conn.rewriter.Rest(h.dir)...)
	}
	h.eof = true
	close(h.sourceEnded)
	h.opposite().wakePipe()
}

// full reports whether the proxy must stop reading from the sender because the buffer is full. While the proxy
// withholds a reply, it keeps reading from the server, because it needs the end of that reply.
func (h *direction) full() bool {
	return len(h.pending) > maxBuffered && !h.conn.dead && (h.dir == frame.FromClient || h.conn.withheld == 0)
}

// step decides which buffered bytes the proxy forwards now.
func (h *direction) step() (d delivery) {
	c := h.conn
	switch {
	case h.closed:
		h.discard()
	case c.dead:
		h.discard()
		if h.dir == frame.FromClient && c.linger && !c.down.eof {
			break // the server must not notice that the client is gone
		}
		if h.dir == frame.FromServer && c.silent && !c.up.eof {
			break
		}
		h.close()
	case c.frozen():
	case h.opposite().eof:
		// The receiver has closed its side, so nothing can be delivered.
		h.discard()
		h.close()
	default:
		d.bytes, d.fires = h.pass()
		if h.eof && len(h.pending) == 0 && len(d.fires) == 0 && !c.dead && !c.frozen() {
			h.close()
		}
		d.last = len(h.pending) == 0 && len(d.fires) == 0 && !h.eof
	}
	d.close = h.closed
	d.full = h.full()
	return d
}

func (h *direction) close() {
	if !h.closed {
		h.closed = true
		if !(h.conn.linger && h.dir == frame.FromServer) {
			h.conn.end()
		}
	}
}

// pass returns the bytes that may be forwarded now. It also returns the faults to announce after these bytes are
// written.
func (h *direction) pass() (out []byte, fires []*armedFault) {
	c, start, n := h.conn, h.pending, 0
	for !c.dead && !c.frozen() && len(fires) == 0 {
		var k int
		var more bool
		k, more, fires = h.passNext()
		// Count the bytes and slice the original buffer at the end, because a fault may have cleared h.buffer.
		n += k
		if !more {
			break
		}
	}
	if n > 0 {
		c.board.notifyChange()
	}
	return start[:n:n], fires
}

// passNext lets at most one frame through, and returns how many bytes it took from the buffer. The result more is
// false when nothing else can be forwarded now.
func (h *direction) passNext() (k int, more bool, fires []*armedFault) {
	c := h.conn
	if len(h.queue) > 0 && h.queue[0].held() {
		return 0, false, nil
	}
	if c.opaque {
		return h.flush()
	}
	if len(h.queue) == 0 {
		w, ok := h.read(0)
		if !ok {
			return h.awaitMoreBytes()
		}
		if w.remaining <= len(h.pending) && h.passesUnmatched(w.events) {
			h.pending = h.pending[w.remaining:]
			return w.remaining, true, nil
		}
		h.enqueue(w)
	}
	w := &h.queue[0]
	switch {
	case !w.complete && w.remaining > len(h.pending):
		// A long frame is forwarded in pieces. That is safe, because the receiver cannot act on an incomplete
		// frame. The last byte waits until the whole frame has reached the proxy.
		if h.eof {
			return h.flush()
		}
		if !h.withholds(w) {
			k = len(h.pending)
			h.pending, w.remaining, h.queued = h.pending[k:], w.remaining-k, h.queued-k
		}
		return k, false, nil
	case !w.complete:
		h.matchFaults(w)
		return 0, true, nil
	case h.withholds(w):
		// The frame is part of a withheld answer, so read on until the whole reply is here.
		if !h.readAhead() {
			return h.awaitMoreBytes()
		}
		return 0, true, nil
	}
	k = w.remaining
	h.pending, h.queued = h.pending[k:], h.queued-k
	fires = h.observePassing(w)
	h.dequeue()
	return k, true, fires
}

// awaitMoreBytes decides what passNextFrame returns when the buffer holds no further frame that can be decoded.
func (h *direction) awaitMoreBytes() (k int, more bool, fires []*armedFault) {
	if h.conn.opaque {
		return 0, true, nil
	}
	if h.eof {
		return h.flush()
	}
	return 0, false, nil
}

// flush lets all buffered bytes through, even an incomplete frame. It is used when a connection has ended or can
// no longer be decoded.
func (h *direction) flush() (k int, more bool, fires []*armedFault) {
	for i := range h.queue {
		fires = append(fires, h.observePassing(&h.queue[i])...)
	}
	k = len(h.pending)
	h.queue, h.queued, h.pending = nil, 0, nil
	return k, false, fires
}

// enqueue appends a decoded frame to the queue. It copies the events, because a codec may reuse its slice.
func (h *direction) enqueue(w queuedFrame) {
	n := len(h.queue)
	if n == cap(h.queue) {
		h.queue = append(h.queue, queuedFrame{})
	} else {
		h.queue = h.queue[:n+1]
	}
	slot := &h.queue[n]
	slot.remaining = w.remaining
	slot.events = append(slot.events, w.events...)
	h.queued += w.remaining
}

// dequeue removes the first frame after it has been forwarded. If the queue is then empty, the next frame reuses
// the slot, which saves an allocation.
func (h *direction) dequeue() {
	if len(h.queue) > 1 {
		h.queue = h.queue[1:]
		return
	}
	w := &h.queue[0]
	clear(w.events)
	clear(w.numbered)
	*w = queuedFrame{events: w.events[:0], numbered: w.numbered[:0]}
	h.queue = h.queue[:0]
}
