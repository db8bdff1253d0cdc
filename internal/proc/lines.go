package proc

import (
	"context"
	"errors"
	"io"
	"sync"
)

// When the unread output of a process reaches one of these limits, the process blocks on its next write.
const (
	maxWaitingLines = 4096
	maxWaitingBytes = 1 << 20
)

// Line is one line of a process's standard output.
type Line struct {
	// Text is the line without its line ending.
	Text string
	// IsTruncated is true if the line was longer than MaxLineBytes. Text is then only the beginning of the line.
	Cut bool
}

// ReadLine waits for the next line of standard output. ReadLine works only if [Spec.PipeStdout] is set. Lines can
// still be read after the process has exited. After the last line the error is io.EOF. If ctx ends before a line
// arrives, ReadLine returns ctx.Err(). If about 1 MiB of output is unread, the process blocks on its next write.
func (p *Process) ReadLine(ctx context.Context) (Line, error) {
	if p.lines == nil {
		return Line{}, errors.New("read a line of " + p.name + ": its Spec did not ask for Stdout")
	}
	return p.lines.next(ctx)
}

// lineQueue passes lines from the goroutine that reads the process's standard output to the caller of ReadLine.
// The queue has a size limit while the process is alive. After the process exits, the limit is removed, so that
// the goroutine can always finish. The queue then grows by at most the size of the pipe's buffer.
type lineQueue struct {
	mu        sync.Mutex
	waiting   []Line
	bytes     int
	unlimited bool // true after the process has exited
	closed    bool
	changed   chan struct{} // closed and replaced by a new channel whenever the queue changes
}

func newLineQueue() *lineQueue {
	return &lineQueue{changed: make(chan struct{})}
}

// wakeWaiters wakes all goroutines that wait for a change of the queue. The caller must hold q.mu.
func (q *lineQueue) signal() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// fillFrom adds the lines of r to the queue until r ends. If watch is not nil, fillFrom also calls watch with each
// line.
func (q *lineQueue) fill(r io.Reader, watch func(string)) {
	lines := &Splitter{OnLine: func(line Line) {
		if watch != nil {
			watch(line.Text)
		}
		q.put(line)
	}}
	_, _ = io.Copy(lines, r) // any error means the end of the output
	lines.Flush()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.signal()
}

func (q *lineQueue) put(line Line) {
	q.mu.Lock()
	for !q.unlimited && len(q.waiting) > 0 && (len(q.waiting) >= maxWaitingLines || q.bytes+len(line.Text) > maxWaitingBytes) {
		changed := q.changed
		q.mu.Unlock()
		<-changed
		q.mu.Lock()
	}
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, line)
	q.bytes += len(line.Text)
	q.signal()
}

func (q *lineQueue) liftLimit() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.unlimited = true
	q.signal()
}

func (q *lineQueue) next(ctx context.Context) (Line, error) {
	for {
		q.mu.Lock()
		if len(q.waiting) > 0 {
			line := q.waiting[0]
			q.waiting[0] = Line{}
			q.waiting = q.waiting[1:]
			q.bytes -= len(line.Text)
			q.signal()
			q.mu.Unlock()
			return line, nil
		}
		closed, changed := q.closed, q.changed
		q.mu.Unlock()
		if closed {
			return Line{}, io.EOF
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Line{}, ctx.Err()
		}
	}
}
