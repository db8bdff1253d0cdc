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
const maxWaitingLines = 4096

// outputCollector collects a container's output line by line, from one start to the next exit.
type output struct {
	redactor *strings.Replacer // masks secrets
	watch    func(string)
	lines    chan proc.Line // nil unless Spec.PipeStdout is set
	exited   chan struct{}  // closed when the container has exited

	mu         sync.Mutex
	file       *os.File // nil if Spec.LogPath is empty
	headRoom   int64    // how many more bytes may be written directly to the file
	halfSize   int64
	recent     []recentLine // the latest lines, with a total size of at most halfLogBytes
	recentSize int64        // the total size of recentLines
	lost       int64        // the number of bytes that are neither in the file nor in recentLines
	err        error
}

// recentLine is one of the latest lines of output.
type recentLine struct {
	text   string
	inFile bool
}

func newOutput(s Spec) (*output, error) {
	maxSize := s.MaxLog
	if maxSize <= 0 {
		maxSize = proc.DefaultMaxLog
	}
	o := &output{watch: s.Watch, exited: make(chan struct{}), halfSize: maxSize / 2}
	var pairs []string
	for _, secret := range s.Secrets {
		if secret != "" {
			pairs = append(pairs, secret, "***")
		}
	}
	o.redactor = strings.NewReplacer(pairs...)
	if s.Stdout {
		o.lines = make(chan proc.Line, maxWaitingLines)
	}
	if s.Log != "" {
		var err error
		if o.file, err = os.OpenFile(s.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
			return nil, fmt.Errorf("open its log: %w", err)
		}
		o.headRoom = o.halfSize
	}
	return o, nil
}

// writers returns the writers for the two output streams. Only one goroutine may use them.
func (o *output) writers() (stdout, stderr *proc.Splitter) {
	keep := func(l proc.Line) { o.logLine(l.Text) }
	stdout, stderr = &proc.Splitter{OnLine: keep}, &proc.Splitter{OnLine: keep}
	if o.lines != nil {
		stdout.OnLine = o.enqueue
	}
	return stdout, stderr
}

// enqueue keeps a line of standard output for ReadLine.
func (o *output) enqueue(l proc.Line) {
	if o.watch != nil {
		o.watch(o.redactor.Replace(l.Text))
	}
	select {
	case o.lines <- l:
		return
	default:
	}
	select {
	case o.lines <- l:
	case <-o.exited: // the queue is full and the container has exited, so the line is dropped
	}
}

// logLine adds a line to the log.
func (o *output) logLine(text string) {
	text = o.redactor.Replace(text)
	if o.watch != nil {
		o.watch(text)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	l := recentLine{text: text + "\n"}
	size := int64(len(l.text))
	if o.file != nil && o.headRoom >= size {
		o.write(l.text)
		o.headRoom -= size
		l.inFile = true
	} else {
		o.headRoom = 0
	}
	o.recent = append(o.recent, l)
	o.recentSize += size
	for len(o.recent) > 1 && o.recentSize > o.halfSize {
		first := o.recent[0]
		o.recent = o.recent[1:]
		o.recentSize -= int64(len(first.text))
		if !first.inFile {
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

// markExited records that the container has exited. This unblocks enqueue if the queue of lines is full.
func (o *output) markExited() { close(o.exited) }

// close writes the buffered last lines to the log file, and closes the file. No more output may be written after
// close.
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
		if !l.inFile {
			o.write(l.text)
		}
	}
	return errors.Join(o.err, o.file.Close())
}
