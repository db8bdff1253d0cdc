package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxBufferedBytes is how many bytes one direction buffers at the proxy before it stops reading from the socket. The
// buffer is large enough for all bytes that a codec needs to decode one frame.
const maxBufferedBytes = 4 * frame.MaxRead

// connDirection is the state of one direction of a connection. One goroutine forwards its bytes.
// Board.mu guards all fields, but the forwarding goroutine writes to the socket without holding that lock.
type connDirection struct {
	conn               *conn
	dir                frame.Direction
	wakeSignal         chan struct{} // signals the forwarding goroutine to check its state again
	senderClosedSignal chan struct{} // closed when the sender has closed its side of the connection

	buffer                     []byte        // bytes that the proxy has received but not yet forwarded
	frameQueue                 []queuedFrame // the decoded frames at the start of buffer
	queuedBytes                int           // the total length of the queued frames; a long frame may extend beyond buffer
	senderClosed               bool          // the sender has closed its side of the connection
	receiverClosed             bool          // the proxy is closing the receiver's side of the connection
	cannotDecodeDiscardedBytes bool          // discardBuffer can no longer decode the bytes that it drops
	discardedShutdownNotice    []byte        // the frame with the server's notice, if discardBuffer has dropped one

	// Only the forwarding goroutine uses these fields.
	currentWrite   pendingWrite // the bytes to forward now
	isOutputClosed bool         // Toxiproxy has been told to close the receiver's socket
}

// queuedFrame is a frame that has been decoded but not yet forwarded.
type queuedFrame struct {
	bytesLeftToForward int           // the number of bytes of the frame that have not been forwarded yet
	events             []frame.Event // the decoded content of the frame
	isFullyReceived    bool          // the whole frame is at the proxy, and numberedEvents is filled
	isPartlyForwarded  bool          // the frame is long, and the receiver already has its start
	numberedEvents     []numberedEvent
	holdingFaults      []*armedFault // the faults that hold back the frame
	wasReportedAsHeld  bool          // the observer was told that the frame is held
}

func (w *queuedFrame) isHeldByFault() bool {
	return slices.ContainsFunc(w.holdingFaults, (*armedFault).isHoldingFrames)
}

func (h *connDirection) init(c *conn, dir frame.Direction) {
	h.conn, h.dir = c, dir
	h.wakeSignal = make(chan struct{}, 1)
	h.senderClosedSignal = make(chan struct{})
}

// opposite returns the opposite direction of the connection.
func (h *connDirection) opposite() *connDirection {
	if h.dir == frame.FromClient {
		return &h.conn.toClient
	}
	return &h.conn.toServer
}

func (h *connDirection) wakeForwarder() {
	select {
	case h.wakeSignal <- struct{}{}:
	default:
	}
}

// bufferReceivedBytes buffers bytes from the sender. The slice p is not copied, because Toxiproxy allocates a new slice for
// each chunk.
func (h *connDirection) bufferReceivedBytes(p []byte) {
	p = h.conn.shortenPoll(h.dir, p)
	h.conn.noteArrival(h.dir, len(p))
	if h.conn.rewriter != nil {
		p = h.conn.rewriter.Rewrite(h.dir, p)
	}
	if len(h.buffer) == 0 {
		h.buffer = p
		return
	}
	h.buffer = append(h.buffer, p...)
}

// markSenderClosed records that the sender has closed its side of the connection.
func (h *connDirection) markSenderClosed() {
	if h.senderClosed {
		return
	}
	if h.conn.rewriter != nil {
		h.buffer = append(h.buffer, h.conn.rewriter.Rest(h.dir)...)
	}
	h.senderClosed = true
	close(h.senderClosedSignal)
	h.opposite().wakeForwarder()
}

// isBufferFull reports whether the proxy must stop reading from the sender because the buffer is full. While the proxy
// withholds a reply or collects a long request, it keeps reading, because it needs the end of that message.
func (h *connDirection) isBufferFull() bool {
	c := h.conn
	return len(h.buffer) > maxBufferedBytes && !c.isBroken && (h.dir == frame.FromClient || c.withheldReplyCount == 0) && !c.isCollectingLongRequest(h.dir)
}

// planNextWrite decides which buffered bytes the proxy forwards now.
func (h *connDirection) planNextWrite() (d pendingWrite) {
	c := h.conn
	switch {
	case h.receiverClosed:
		h.discardBuffer()
	case c.isBroken:
		h.discardBuffer()
		if h.dir == frame.FromClient && c.keepServerSideOpen && !c.toClient.senderClosed {
			break // the server must not notice that the client is gone
		}
		if h.dir == frame.FromServer && c.keepClientSideOpen && !c.toServer.senderClosed {
			break
		}
		h.closeReceiverSide()
	case c.isBlocked():
	case h.opposite().senderClosed:
		// The receiver has closed its side, so nothing can be delivered.
		h.discardBuffer()
		h.closeReceiverSide()
	case h.isHeldForServerFault():
	case h.hasServerEndedBehindHeldFrame():
		h.discardBuffer()
		d.bytes = h.discardedShutdownNotice // the client gets it in place of the held frame
		h.closeReceiverSide()
	default:
		d.bytes, d.faultsToReport = h.takeForwardableBytes()
		if h.senderClosed && len(h.buffer) == 0 && len(d.faultsToReport) == 0 && !c.isBroken && !c.isBlocked() {
			h.closeReceiverSide()
		}
		d.emptiesBuffer = len(h.buffer) == 0 && len(d.faultsToReport) == 0 && !h.senderClosed
	}
	if h.dir == frame.FromServer {
		c.clientBytes.sent += uint64(len(d.bytes))
	}
	d.closeAfterWrite = h.receiverClosed
	d.isBufferFull = h.isBufferFull()
	return d
}

func (h *connDirection) closeReceiverSide() {
	if !h.receiverClosed {
		h.receiverClosed = true
		if !(h.conn.keepServerSideOpen && h.dir == frame.FromServer) {
			h.conn.reportClose()
		}
	}
}

// takeForwardableBytes returns the bytes that may be forwarded now. It also returns the faults to report after
// these bytes are written.
func (h *connDirection) takeForwardableBytes() (bytes []byte, fires []*armedFault) {
	c := h.conn
	var out outgoingBytes
	for more := true; more && !c.isBroken && !c.isBlocked() && !h.isHeldForServerFault() && len(fires) == 0; {
		if h.dir == frame.FromClient && (len(h.frameQueue) == 0 || !h.frameQueue[0].isPartlyForwarded) {
			out.add(c.editor.insertedFrames(h.dir))
		}
		var taken []byte
		taken, more, fires = h.takeNextFrame()
		if (more || len(taken) > 0) && c.editor.mayInsert() {
			h.opposite().wakeForwarder()
		}
		out.add(taken)
	}
	if len(out.bytes) > 0 {
		c.board.notifyChange()
	}
	return slices.Clip(out.bytes), fires
}

// takeNextFrame takes at most one frame from the buffer, and returns the bytes to forward for it. The result more is
// false when nothing else can be forwarded now.
func (h *connDirection) takeNextFrame() (taken []byte, more bool, fires []*armedFault) {
	c := h.conn
	if len(h.frameQueue) > 0 && h.frameQueue[0].isHeldByFault() {
		return nil, false, nil
	}
	if c.isUndecodable {
		return h.takeAllBufferedBytes()
	}
	if len(h.frameQueue) == 0 {
		w, ok := h.decodeFrameAt(0)
		if !ok {
			return h.awaitMoreBytes()
		}
		if w.bytesLeftToForward <= len(h.buffer) && h.canForwardImmediately(w.events) {
			return h.takeBytes(w.bytesLeftToForward), true, nil
		}
		h.enqueueFrame(w)
	}
	w := &h.frameQueue[0]
	switch {
	case !w.isFullyReceived && w.bytesLeftToForward > len(h.buffer):
		// A long frame is forwarded in pieces. That is safe, because the receiver cannot act on an incomplete
		// frame. The last byte waits until the whole frame has reached the proxy.
		if h.senderClosed {
			return h.takeAllBufferedBytes()
		}
		if k := len(h.buffer); k > 0 && !h.mustWithholdFrame(w) && !c.isCollectingLongRequest(h.dir) {
			w.bytesLeftToForward, w.isPartlyForwarded, h.queuedBytes = w.bytesLeftToForward-k, true, h.queuedBytes-k
			taken = h.takeBytes(k)
		}
		return taken, false, nil
	case !w.isFullyReceived:
		h.fireFaultsForFrame(w)
		return nil, true, nil
	case h.mustWithholdFrame(w):
		// The frame is part of a withheld reply, so keep decoding until the whole reply has reached the proxy.
		if !h.decodeNextFrameAhead() {
			return h.awaitMoreBytes()
		}
		return nil, true, nil
	}
	h.queuedBytes -= w.bytesLeftToForward
	taken = h.takeBytes(w.bytesLeftToForward)
	fires = h.reportForwarded(w)
	h.dequeueFrame()
	return taken, true, fires
}

// takeBytes removes n decoded bytes from the buffer, and returns what the receiver gets for them.
func (h *connDirection) takeBytes(n int) []byte {
	taken := h.buffer[:n]
	h.buffer = h.buffer[n:]
	if h.dir == frame.FromClient {
		return h.conn.editor.editRequest(taken)
	}
	return taken
}

// awaitMoreBytes decides what takeNextFrame returns when the buffer holds no further frame that can be decoded.
func (h *connDirection) awaitMoreBytes() (taken []byte, more bool, fires []*armedFault) {
	if h.conn.isUndecodable {
		return nil, true, nil
	}
	if h.senderClosed {
		return h.takeAllBufferedBytes()
	}
	return nil, false, nil
}

// takeAllBufferedBytes takes all buffered bytes for forwarding, even an incomplete frame. It is used when a connection has ended
// or can no longer be decoded.
func (h *connDirection) takeAllBufferedBytes() (taken []byte, more bool, fires []*armedFault) {
	for i := range h.frameQueue {
		fires = append(fires, h.reportForwarded(&h.frameQueue[i])...)
	}
	taken = h.buffer
	h.frameQueue, h.queuedBytes, h.buffer = nil, 0, nil
	return taken, false, fires
}

// enqueueFrame appends a decoded frame to the queue. It copies the events, because a codec may reuse its slice.
func (h *connDirection) enqueueFrame(w queuedFrame) {
	n := len(h.frameQueue)
	if n == cap(h.frameQueue) {
		h.frameQueue = append(h.frameQueue, queuedFrame{})
	} else {
		h.frameQueue = h.frameQueue[:n+1]
	}
	slot := &h.frameQueue[n]
	slot.bytesLeftToForward = w.bytesLeftToForward
	slot.events = append(slot.events, w.events...)
	h.queuedBytes += w.bytesLeftToForward
}

// dequeueFrame removes the first frame after it has been forwarded. If the queue is then empty, the next frame reuses
// the queue's memory, which saves an allocation.
func (h *connDirection) dequeueFrame() {
	if len(h.frameQueue) > 1 {
		h.frameQueue = h.frameQueue[1:]
		return
	}
	w := &h.frameQueue[0]
	clear(w.events)
	clear(w.numberedEvents)
	*w = queuedFrame{events: w.events[:0], numberedEvents: w.numberedEvents[:0]}
	h.frameQueue = h.frameQueue[:0]
}
