package frame

import "bytes"

// Editor changes pieces of a stream that arrives in any pieces of its own, and keeps
// back the beginning of what cannot be decided on yet. The zero value is ready.
type Editor struct {
	kept []byte
	pass int // bytes that were decided on ahead, and pass without a look
}

// Edit takes what has arrived and returns what may pass: the same slice, or its
// beginning, where nothing is changed. Next is given the stream from the first byte on
// that was not decided on. It returns how many bytes are, and what takes their place
// when they are changed; 0 while there are too few to tell. Bytes that stay as they are
// may be decided on before they arrive. Neither keeps a reference to p.
func (e *Editor) Edit(p []byte, next func(p []byte) (n int, changed []byte)) []byte {
	in, own := p, len(e.kept) > 0
	if own {
		in, e.kept = append(e.kept, p...), nil
	}
	// What was changed is in out; what follows it and passes as it is begins at from.
	var out []byte
	from, at := 0, 0
	for at < len(in) {
		if e.pass == 0 {
			var changed []byte
			if e.pass, changed = next(in[at:]); e.pass == 0 {
				break
			}
			if changed != nil {
				out, from = append(append(out, in[from:at]...), changed...), at+e.pass
			}
		}
		n := min(e.pass, len(in)-at)
		at, e.pass = at+n, e.pass-n
	}
	switch {
	case at == len(in):
	case own && at == 0:
		e.kept = in
	default:
		e.kept = bytes.Clone(in[at:])
	}
	if out == nil {
		return in[:at:at]
	}
	return append(out, in[from:at]...)
}

// Kept is how many bytes are kept back.
func (e *Editor) Kept() int { return len(e.kept) }

// Rest returns what is kept back, and forgets it.
func (e *Editor) Rest() []byte {
	kept := e.kept
	e.kept = nil
	return kept
}
