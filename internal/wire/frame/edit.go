package frame

import "bytes"

// StreamEditor replaces parts of a byte stream that arrives in chunks of any size. It buffers bytes until enough have
// arrived to decide whether they must change. The zero value is ready to use.
type StreamEditor struct {
	buffer      []byte
	bytesToSkip int // the number of upcoming bytes that are forwarded without being checked
}

// Edit takes the bytes that have arrived and returns the bytes to forward. If nothing changes, it returns p or a
// prefix of p.
//
// Edit calls the function next with all bytes that have not been checked yet. That function returns how many bytes
// it has checked, or 0 if it needs more input. If the checked bytes must change, it also returns their
// replacement. To skip an unchanged message, it may return a count that includes bytes that have not arrived yet.
// Neither function keeps a reference to p.
func (e *StreamEditor) Edit(p []byte, next func(p []byte) (n int, changed []byte)) []byte {
	in, own := p, len(e.buffer) > 0
	if own {
		in, e.buffer = append(e.buffer, p...), nil
	}
	// The variable out holds the output up to the end of the last replacement. The variable from is the offset of
	// the first input byte after that replacement.
	var out []byte
	from, at := 0, 0
	for at < len(in) {
		if e.bytesToSkip == 0 {
			var changed []byte
			if e.bytesToSkip, changed = next(in[at:]); e.bytesToSkip == 0 {
				break
			}
			if changed != nil {
				out, from = append(append(out, in[from:at]...), changed...), at+e.bytesToSkip
			}
		}
		n := min(e.bytesToSkip, len(in)-at)
		at, e.bytesToSkip = at+n, e.bytesToSkip-n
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

// BufferedLen returns the number of buffered bytes.
func (e *StreamEditor) BufferedLen() int { return len(e.buffer) }

// Flush returns the buffered bytes and empties the buffer.
func (e *StreamEditor) Flush() []byte {
	kept := e.buffer
	e.buffer = nil
	return kept
}
