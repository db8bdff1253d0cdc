package proc

import (
	"context"
	"errors"
	"io"
	"sync"
)

// These limits say how much output may wait unread before the process's writes block.
const (
	maxWaitingLines = 4096
	maxWaitingBytes = 1 << 20
)

// Line is one line of a process's standard output.
type Line struct {
	// Text is the line without its line ending.
	Text string
	// Cut means that the line was longer than MaxLine, and Text is only its beginning.
	Cut bool
}

// ReadLine waits for the next line of standard output, if [Spec.Stdout] is set. Lines can still be read after the
// process has exited. After the last line the error is io.EOF. If the context ends first, its error is returned.
// While about a mebibyte is unread, the process blocks on its next write, as with any pipe.
func (p *Process) ReadLine(ctx context.Context) (Line, error) {
	if p.lines == nil {
		return Line{}, errors.New("read a line of " + p.name + ": its Spec did not ask for Stdout")
	}
	return p.lines.next(ctx)
}

// lineQueue passes lines from the goroutine that reads the pipe to the caller. Its size is limited while the
// process lives. After the exit the limit is lifted, so that the goroutine always finishes. At most one pipe
// buffer is left to read by then.
type lineQueue struct {
	mu        sync.Mutex
	waiting   []Line
	bytes     int
	unlimited bool // the size limit is lifted
	closed    bool
	changed   chan struct{} // closed and replaced on every change
}

func newLineQueue() *lineQueue {
	return &lineQueue{changed: make(chan struct{})}
}

// signal wakes all waiters. The caller holds the lock.
func (q *lineQueue) signal() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// fill reads lines until the pipe ends. It calls watch, if set, with each line.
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
