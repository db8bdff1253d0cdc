package proc

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
)

// An app logs why it refuses an order, and answers. The harness then reads the log at once.
func TestTailHasWhatWasWrittenBeforeTheCall(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	p := &Process{done: make(chan struct{})}
	if p.log, err = openLog("", 0, nil); err != nil {
		t.Fatal(err)
	}
	if p.logPipe, err = newLogPipe(r, p.log); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(p.done)
		p.logPipe.copyAll(io.Discard)
	}()
	if got := p.Tail(); got != "" {
		t.Errorf("a silent process has the log %q", got)
	}
	for i := range 200 {
		line := fmt.Sprintln("line", i)
		if _, err := w.WriteString(line); err != nil || !strings.HasSuffix(p.Tail(), line) {
			t.Errorf("the log lacks %q: %v", line, err)
			break
		}
	}
	_ = w.Close()
	<-p.done
	_ = r.Close()
}
