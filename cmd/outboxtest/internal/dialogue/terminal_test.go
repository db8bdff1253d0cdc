package dialogue

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"
	"time"
)

// TestReadLineEndsWithItsContext: a wait for an answer ends with its context.
func TestReadLineEndsWithItsContext(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	in := &lineReader{file: r}
	if _, err := w.WriteString("one\r\ntwo\nthr"); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"one", "two"} {
		if got, err := in.readLine(t.Context()); got != want || err != nil {
			t.Errorf("%q (%v), want %q", got, err, want)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if got, err := in.readLine(ctx); !errors.Is(err, ctx.Err()) || ctx.Err() == nil {
		t.Errorf("%q (%v)", got, err)
	}
	w.Close()
	if got, err := in.readLine(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("%q (%v)", got, err)
	}
}
