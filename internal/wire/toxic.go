package wire

import (
	"time"

	"github.com/Shopify/toxiproxy/v2/stream"
	"github.com/Shopify/toxiproxy/v2/toxics"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// toxicType is the name of our toxic in Toxiproxy's registry.
const toxicType = "outboxtest"

// Toxiproxy creates toxics from a registry that is global to the process, and offers no other way to add one.
// Every board uses this same registration.
func init() { toxics.Register(toxicType, new(toxic)) }

// chunkSize is the largest chunk that the pipe writes at once. Toxiproxy's writer takes a chunk of this size
// whole, and asks for the next chunk only when this one is in the socket.
const chunkSize = 32 << 10

// toxic is one direction of one link.
type toxic struct {
	link *link
	dir  frame.Direction
}

// NewState is called once for each connection of the proxy. Toxiproxy's accept
// loop starts the two directions of a connection one after the other, upstream
// first, before it accepts the next, so two calls in a row are one connection.
func (t *toxic) NewState() any { return t.link.attach(t.dir) }

// Pipe moves the bytes of one direction of one connection.
func (t *toxic) Pipe(stub *toxics.ToxicStub) { stub.State.(*direction).run(stub) }

// delivery holds bytes that may pass, while the pipe writes them outside the lock.
type delivery struct {
	bytes []byte
	chunk *stream.StreamChunk // the next chunk to write, once it has been built
	// fires are announced when the bytes are in the socket. The pipe learns that by writing an empty chunk after
	// them.
	fires   []*armedFault
	flushed bool
	close   bool // the destination is closed afterwards
	full    bool // the pipe must not read from its source
	// last is true when no bytes are buffered behind this delivery. The pipe then has no work until it is woken or
	// new bytes arrive.
	last bool
}

// next returns the next chunk to write, or nil when the delivery is complete.
func (d *delivery) next() *stream.StreamChunk {
	switch {
	case d.chunk != nil:
	case len(d.bytes) > 0:
		n := min(len(d.bytes), chunkSize)
		d.chunk = &stream.StreamChunk{Data: d.bytes[:n:n], Timestamp: time.Now()}
		d.bytes = d.bytes[n:]
	case len(d.fires) > 0 && !d.flushed:
		d.flushed = true
		d.chunk = &stream.StreamChunk{Data: []byte{}, Timestamp: time.Now()}
	}
	return d.chunk
}

// reuse forwards the incoming chunk itself if all of its bytes pass.
func (d *delivery) reuse(c *stream.StreamChunk) {
	if len(d.bytes) > 0 && len(d.bytes) == len(c.Data) && &d.bytes[0] == &c.Data[0] {
		d.chunk, d.bytes = c, nil
	}
}

// run is the pipe of one direction. It keeps reading while it writes, and it can be woken wherever it blocks.
// Otherwise it could not notice a dead peer, and Toxiproxy's goroutines would wait for ever. It returns when the
// source has ended and the destination is closed.
func (h *direction) run(stub *toxics.ToxicStub) {
	mu, d := &h.conn.board.mu, &h.out
	in := stub.Input
	for {
		source := in
		if d.full {
			source = nil
		}
		var output chan<- *stream.StreamChunk
		var gone <-chan struct{}
		chunk := d.next()
		if chunk != nil {
			output, gone = stub.Output, h.opposite().sourceEnded
		}
		var arrived *stream.StreamChunk
		var ended, lost bool
		sent := tryWrite(output, chunk)
		if !sent {
			select {
			case <-stub.Interrupt:
				return // Toxiproxy calls run again for the same direction
			case output <- chunk:
				sent = true
			case arrived = <-source:
				ended = arrived == nil
			case <-gone:
				lost = true
			case <-h.wake:
			}
		}
		if sent {
			if d.chunk = nil; d.next() != nil || d.last {
				continue
			}
		}
		mu.Lock()
		if ended {
			in = nil
			h.finish()
		} else if arrived != nil {
			h.receive(arrived.Data)
		}
		if chunk != nil && !sent && !lost && !h.mayAbandonWrite() {
			d.full, d.last = h.full(), false
			mu.Unlock()
			continue
		}
		for _, f := range d.fires {
			f.announce()
		}
		*d = h.step()
		mu.Unlock()
		if arrived != nil {
			d.reuse(arrived)
		}
		if d.close && d.next() == nil {
			stub.Close()
		}
		if in == nil && stub.Closed() {
			h.conn.pipeEnded()
			return
		}
	}
}

// tryWrite writes the chunk if the writer is ready, which is the usual case and cheaper than a select with many
// cases. It returns false if there is no chunk or the writer is busy.
func tryWrite(output chan<- *stream.StreamChunk, chunk *stream.StreamChunk) bool {
	select {
	case output <- chunk:
		return true
	default:
		return false
	}
}

// mayAbandonWrite reports whether the pipe may give up its write, because the board is closed or the client is dead.
func (h *direction) mayAbandonWrite() bool {
	return h.conn.board.closed || h.conn.clientKilled && h.dir == frame.FromServer
}
