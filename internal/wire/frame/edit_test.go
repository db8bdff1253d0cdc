package frame

import (
	"bytes"
	"testing"
)

// A line that begins with # is replaced, however its bytes arrive.
func TestEditor(t *testing.T) {
	next := func(p []byte) (int, []byte) {
		end := bytes.IndexByte(p, '\n') + 1
		if p[0] == '#' && end > 0 {
			return end, []byte("changed\n")
		}
		return end, nil
	}
	const text = "one\n#two\nthree\n#\n#four\nfive\nsi"
	for size := 1; size <= len(text); size++ {
		var e StreamEditor
		var out []byte
		for left := []byte(text); len(left) > 0; {
			chunk := bytes.Clone(left[:min(size, len(left))])
			left = left[len(chunk):]
			out = append(out, e.Edit(chunk, next)...)
			clear(chunk) // nothing may be kept of it
		}
		if want := "one\nchanged\nthree\nchanged\nchanged\nfive\n"; string(out) != want {
			t.Errorf("in pieces of %d: got %q, want %q", size, out, want)
		}
		if n, rest := e.BufferedLen(), e.Flush(); n != 2 || string(rest) != "si" || e.BufferedLen() != 0 {
			t.Errorf("in pieces of %d: %d bytes are kept, %q", size, n, rest)
		}
	}
}

// Bytes that were decided on ahead pass without a look, in whatever pieces they arrive.
func TestEditorPassesAhead(t *testing.T) {
	const in, want = "x3xxx2xx", "y3xxy2xy"
	// A digit begins so many bytes that stay; any other byte is changed.
	next := func(p []byte) (int, []byte) {
		if p[0] != 'x' {
			return int(p[0] - '0'), nil
		}
		return 1, []byte("y")
	}
	for at := range len(in) + 1 {
		var e StreamEditor
		if got := string(e.Edit([]byte(in[:at]), next)) + string(e.Edit([]byte(in[at:]), next)); got != want {
			t.Errorf("split at %d: got %q, want %q", at, got, want)
		}
	}
}
