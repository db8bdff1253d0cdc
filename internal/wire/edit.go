package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// editor lets the codec of a connection change frames, which it does to refuse requests. The zero value changes
// nothing.
type editor struct {
	codec        frame.Refuser // nil if the connection's codec cannot refuse
	editsReplies bool          // the codec has refused a request on this connection, or has owed a prompt
	// editedReplyBytes is how many bytes for the client the codec has returned and not yet decoded.
	editedReplyBytes int
}

// editRequest returns what the server gets for a frame of the client.
func (e *editor) editRequest(f []byte) []byte {
	if e.codec == nil {
		return f
	}
	f = e.codec.Edit(frame.FromClient, f)
	if prompter, ok := e.codec.(frame.Prompter); ok && prompter.OwesPrompt() {
		e.editsReplies = true
	}
	return f
}

// editReplyAt returns the buffer with the client's next frame at the offset, in place of the server's. If the codec
// drops a frame, the next frame is edited too. The bytes in buffer stay as they are, because a write may still use them.
func (e *editor) editReplyAt(buffer []byte, off int) []byte {
	for e.editsReplies && e.editedReplyBytes == 0 {
		replaced, edited := 0, e.insertedFrames(frame.FromServer)
		if len(edited) == 0 {
			if off >= len(buffer) {
				break
			}
			n, err := e.codec.Split(frame.FromServer, buffer[off:])
			if err != nil || n <= 0 || n > min(len(buffer)-off, frame.MaxRead) {
				break
			}
			replaced, edited = n, e.codec.Edit(frame.FromServer, buffer[off:off+n:off+n])
		}
		if e.editedReplyBytes = len(edited); len(edited) != replaced || &edited[0] != &buffer[off] {
			buffer = slices.Concat(buffer[:off], edited, buffer[off+replaced:])
		}
	}
	return buffer
}

// markDecoded records that the codec has decoded a frame of n bytes.
func (e *editor) markDecoded(dir frame.Direction, n int) {
	if dir == frame.FromServer {
		e.editedReplyBytes = max(0, e.editedReplyBytes-n)
	}
}

// mayInsert reports whether the codec may have frames of its own to send.
func (e *editor) mayInsert() bool {
	if !e.editsReplies {
		return false
	}
	_, ok := e.codec.(frame.Inserter)
	return ok
}

// insertedFrames returns the frames that the codec wants to send now as if they came from dir.
func (e *editor) insertedFrames(dir frame.Direction) []byte {
	if !e.mayInsert() {
		return nil
	}
	return e.codec.(frame.Inserter).Insert(dir)
}

// outgoingBytes joins the frames of one write. It copies nothing as long as they follow each other in one buffer.
type outgoingBytes struct {
	bytes  []byte
	isCopy bool
}

func (o *outgoingBytes) add(p []byte) {
	switch n := len(o.bytes); {
	case len(p) == 0:
	case n == 0:
		o.bytes = p
	case o.isCopy:
		o.bytes = append(o.bytes, p...)
	case cap(o.bytes) >= n+len(p) && &o.bytes[:n+1][n] == &p[0]:
		o.bytes = o.bytes[:n+len(p)]
	default:
		o.bytes, o.isCopy = slices.Concat(o.bytes, p), true
	}
}
