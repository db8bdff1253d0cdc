package frame

import "bytes"

// Editor replaces parts of a byte stream that arrives in chunks of any size. It buffers the bytes that it cannot
// decide on yet. The zero value is ready to use.
type Editor struct {
	buffer   []byte
	approved int // bytes that were approved before they arrived
}

// Edit takes the bytes that have arrived and returns the bytes that may pass. If nothing changes, it returns p or
// a prefix of p.
//
// Edit calls next with the stream from the first undecided byte on. Next returns how many bytes it has decided on,
// or 0 if it needs more, and their replacement if they change. It may approve unchanged bytes that have not
// arrived yet. Neither function keeps a reference to p.
func (e *Editor) Edit(p []byte, next func(p []byte) (n int, changed []byte)) []byte {
	in, own := p, len(e.buffer) > 0
	if own {
		in, e.buffer = append(e.buffer, p...), nil
	}
	// out holds the stream up to the last change. The unchanged bytes after it begin at from.
	var out []byte
	from, at := 0, 0
	for at < len(in) {
		if e.approved == 0 {
			var changed []byte
			if e.approved, changed = next(in[at:]); e.approved == 0 {
				break
			}
			if changed != nil {
				out, from = append(append(out, in[from:at]...), changed...), at+e.approved
			}
		}
		n := min(e.approved, len(in)-at)
		at, e.approved = at+n, e.approved-n
	}
	switch {
	case at == len(in):
	case own && at == 0:
		e.buffer = in
	default:
		e.buffer = bytes.Clone(in[at:])
	}
	if out == nil {
		return in[:at:at]
	}
	return append(out, in[from:at]...)
}

// Buffered returns the number of buffered bytes.
func (e *Editor) Buffered() int { return len(e.buffer) }

// Rest returns the buffered bytes and empties the buffer.
func (e *Editor) Rest() []byte {
	kept := e.buffer
	e.buffer = nil
	return kept
}
