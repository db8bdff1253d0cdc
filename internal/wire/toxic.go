package wire

import (
	"time"

	"github.com/Shopify/toxiproxy/v2/stream"
	"github.com/Shopify/toxiproxy/v2/toxics"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// toxicType is the name of our toxic in Toxiproxy's registry.
const toxicType = "outboxtest"

// Toxiproxy can create a toxic only from its process-wide registry. So all Boards share this one registration.
func init() { toxics.Register(toxicType, new(toxic)) }

// chunkSize is the maximum number of bytes that one write to Toxiproxy carries. Toxiproxy's writer accepts a chunk
// of this size in one piece. It asks for the next chunk only after it has written the previous chunk to the
// socket.
const chunkSize = 32 << 10

// toxic is the Toxiproxy plugin that handles one direction of one link.
type toxic struct {
	link *link
	dir  frame.Direction
}

// NewState is called once for each connection of the proxy. A link starts the upstream and then the downstream
// direction of a connection before it accepts the next connection. So two consecutive calls always belong to the
// same connection.
func (t *toxic) NewState() any { return t.link.attachConnDirection(t.dir) }

// Pipe moves the bytes of one direction of one connection.
func (t *toxic) Pipe(stub *toxics.ToxicStub) { stub.State.(*connDirection).runForwardingLoop(stub) }

// pendingWrite holds the bytes that are being written to the receiver while Board.mu is not held.
type pendingWrite struct {
	bytes []byte
	chunk *stream.StreamChunk // the next chunk to write, once it has been built
	// faultsToReport lists the faults to report after the bytes are in the socket. The forwarding goroutine writes an empty
	// chunk after the bytes to learn when they have been written.
	faultsToReport  []*armedFault
	flushRequested  bool
	closeAfterWrite bool // the receiver's side is closed after the write
	isBufferFull    bool // the forwarding goroutine must not read from the sender
	// emptiesBuffer is true if the buffer is empty after this write. The forwarding goroutine can then sleep
	// until it is woken or new bytes arrive.
	emptiesBuffer bool
}

// nextChunk returns the next chunk to write, or nil when everything has been written.
func (d *pendingWrite) nextChunk() *stream.StreamChunk {
	switch {
	case d.chunk != nil:
	case len(d.bytes) > 0:
		n := min(len(d.bytes), chunkSize)
		d.chunk = &stream.StreamChunk{Data: d.bytes[:n:n], Timestamp: time.Now()}
		d.bytes = d.bytes[n:]
	case len(d.faultsToReport) > 0 && !d.flushRequested:
		d.flushRequested = true
		d.chunk = &stream.StreamChunk{Data: []byte{}, Timestamp: time.Now()}
	}
	return d.chunk
}

// reuseInputChunk uses the incoming chunk as the outgoing chunk if all of its bytes are forwarded.
func (d *pendingWrite) reuseInputChunk(c *stream.StreamChunk) {
	if len(d.bytes) > 0 && len(d.bytes) == len(c.Data) && &d.bytes[0] == &c.Data[0] {
		d.chunk, d.bytes = c, nil
	}
}

// runForwardingLoop forwards the bytes of one direction. It keeps reading while it writes, and
// every blocking step can be interrupted. Otherwise the loop could not notice a dead peer, and Toxiproxy's
// goroutines would wait forever. The loop ends when the sender has closed its side and the receiver's side is
// closed too.
func (h *connDirection) runForwardingLoop(stub *toxics.ToxicStub) {
	mu, d := &h.conn.board.mu, &h.currentWrite
	in := stub.Input
	for {
		source := in
		if d.isBufferFull {
			source = nil
		}
		var output chan<- *stream.StreamChunk
		var gone <-chan struct{}
		chunk := d.nextChunk()
		if chunk != nil {
			output, gone = stub.Output, h.opposite().senderClosedSignal
		}
		var arrived *stream.StreamChunk
		var ended, lost bool
		sent := tryWrite(output, chunk)
		if !sent {
			select {
			case <-stub.Interrupt:
				return // Toxiproxy calls Pipe again for the same direction
			case output <- chunk:
				sent = true
			case arrived = <-source:
				ended = arrived == nil
			case <-gone:
				lost = true
			case <-h.wakeSignal:
			}
		}
		if sent {
			if d.chunk = nil; d.nextChunk() != nil || d.emptiesBuffer {
				continue
			}
		}
		if delay := *h.conn.board.clientDelay.Load(); arrived != nil && h.dir == frame.FromClient && delay != nil {
			time.Sleep(delay())
		}
		mu.Lock()
		if arrived != nil {
			h.conn.awaitResume()
		}
		if ended {
			in = nil
			h.markSenderClosed()
		} else if arrived != nil {
			h.bufferReceivedBytes(arrived.Data)
		}
		if chunk != nil && !sent && !lost && !h.mayAbandonWrite() {
			d.isBufferFull, d.emptiesBuffer = h.isBufferFull(), false
			mu.Unlock()
			continue
		}
		for _, f := range d.faultsToReport {
			f.reportFired()
		}
		*d = h.planCheckedWrite()
		mu.Unlock()
		if arrived != nil {
			d.reuseInputChunk(arrived)
		}
		if d.closeAfterWrite && d.nextChunk() == nil {
			h.closeOutput(stub)
		}
		if in == nil && h.isOutputClosed {
			stub.Close()
			h.conn.markForwarderFinished()
			return
		}
	}
}

// closeOutput makes Toxiproxy close the receiver's socket. The stub stays open until the sender has closed its side too, because
// Toxiproxy drops chunks on their way to a closed stub, and what the sender still says has to be observed.
func (h *connDirection) closeOutput(stub *toxics.ToxicStub) {
	if h.isOutputClosed {
		return
	}
	h.isOutputClosed = true
	close(stub.Output)
	stub.Output = make(chan *stream.StreamChunk) // stub.Close closes the output once more
}

// tryWrite writes the chunk if the writer is ready, and returns false if there is no chunk or the writer is busy.
// The writer is usually ready, and this attempt is faster than a select with many cases.
func tryWrite(output chan<- *stream.StreamChunk, chunk *stream.StreamChunk) bool {
	select {
	case output <- chunk:
		return true
	default:
		return false
	}
}

// mayAbandonWrite reports whether a blocked write may be abandoned, because the Board is closed or the receiving
// client was killed.
func (h *connDirection) mayAbandonWrite() bool {
	return h.conn.board.closed || h.conn.clientKilled && h.dir == frame.FromServer
}
