package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/proc"
)

// maxWaitingLines is how many lines may wait unread before the container's writes block.
const maxWaiting = 4096

// output collects the output of one execution, line by line.
type output struct {
	replace *strings.Replacer // masks secrets
	watch   func(string)
	lines   chan proc.Line // nil unless Spec.Stdout is set
	over    chan struct{}  // closed when the container has exited

	mu     sync.Mutex
	file   *os.File // nil without a log
	head   int64    // how many more bytes go straight to the file
	half   int64
	recent []line // the latest lines, at most halfSize bytes
	length int64  // the size of recent, in bytes
	lost   int64  // bytes that are neither in the file nor in recent
	err    error
}

// recentLine is one of the latest lines of output.
type line struct {
	text  string
	filed bool
}

func newOutput(s Spec) (*output, error) {
	most := s.MaxLog
	if most <= 0 {
		most = proc.DefaultMaxLog
	}
	o := &output{watch: s.Watch, over: make(chan struct{}), half: most / 2}
	var pairs []string
	for _, secret := range s.Secrets {
		if secret != "" {
			pairs = append(pairs, secret, "***")
		}
	}
	o.replace = strings.NewReplacer(pairs...)
	if s.Stdout {
		o.lines = make(chan proc.Line, maxWaiting)
	}
	if s.Log != "" {
		var err error
		if o.file, err = os.OpenFile(s.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
			return nil, fmt.Errorf("open its log: %w", err)
		}
		o.head = o.half
	}
	return o, nil
}

// writers returns the writers for the two output streams. Only one goroutine may use them.
func (o *output) writers() (stdout, stderr *proc.Splitter) {
	keep := func(l proc.Line) { o.keep(l.Text) }
	stdout, stderr = &proc.Splitter{OnLine: keep}, &proc.Splitter{OnLine: keep}
	if o.lines != nil {
		stdout.OnLine = o.queue
	}
	return stdout, stderr
}

// enqueue keeps a line of standard output for ReadLine.
func (o *output) queue(l proc.Line) {
	if o.watch != nil {
		o.watch(o.replace.Replace(l.Text))
	}
	select {
	case o.lines <- l:
		return
	default:
	}
	select {
	case o.lines <- l:
	case <-o.over: // the queue is full and the container has exited, so the line is dropped
	}
}

// logLine adds a line to the log.
func (o *output) keep(text string) {
	text = o.replace.Replace(text)
	if o.watch != nil {
		o.watch(text)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	l := line{text: text + "\n"}
	size := int64(len(l.text))
	if o.file != nil && o.head >= size {
		o.write(l.text)
		o.head -= size
		l.filed = true
	} else {
		o.head = 0
	}
	o.recent = append(o.recent, l)
	o.length += size
	for len(o.recent) > 1 && o.length > o.half {
		first := o.recent[0]
		o.recent = o.recent[1:]
		o.length -= int64(len(first.text))
		if !first.filed {
			o.lost += int64(len(first.text))
		}
	}
}

func (o *output) write(text string) {
	if _, err := o.file.WriteString(text); err != nil && o.err == nil {
		o.err = fmt.Errorf("write its log: %w", err)
	}
}

func (o *output) tail() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all strings.Builder
	for _, l := range o.recent {
		all.WriteString(l.text)
	}
	return all.String()
}

// next waits for a line of standard output.
func (o *output) next(ctx context.Context) (proc.Line, error) {
	if o.lines == nil {
		return proc.Line{}, errors.New("read a line of a container: its Spec did not ask for Stdout")
	}
	select {
	case l, ok := <-o.lines:
		if !ok {
			return l, io.EOF
		}
		return l, nil
	case <-ctx.Done():
		return proc.Line{}, ctx.Err()
	}
}

// markExited unblocks a writer that waits for a reader.
func (o *output) ended() { close(o.over) }

// close writes the end of the log. No output may follow.
func (o *output) close() error {
	if o.lines != nil {
		close(o.lines)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.file == nil {
		return nil
	}
	if o.lost > 0 {
		o.write(fmt.Sprintf("... %d bytes left out ...\n", o.lost))
	}
	for _, l := range o.recent {
		if !l.filed {
			o.write(l.text)
		}
	}
	return errors.Join(o.err, o.file.Close())
}
