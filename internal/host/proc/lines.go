package proc

import (
	"context"
	"errors"
	"io"
	"sync"
)

// When the unread output of a process reaches one of these limits, the process blocks on its next write.
const (
	maxUnreadLines = 4096
	maxUnreadBytes = 1 << 20
)

// Line is one line of a process's standard output.
type Line struct {
	// Text is the line without its line ending.
	Text string
	// IsTruncated is true if the line was longer than MaxLineBytes. Text is then only the beginning of the line.
	IsTruncated bool
}

// ReadLine waits for the next line of standard output. ReadLine works only if [Spec.PipeStdout] is set. Lines can
// still be read after the process has exited. After the last line the error is io.EOF. If ctx ends before a line
// arrives, ReadLine returns ctx.Err(). If about 1 MiB of output is unread, the process blocks on its next write.
func (p *Process) ReadLine(ctx context.Context) (Line, error) {
	if p.stdoutLines == nil {
		return Line{}, errors.New("read a line of " + p.name + ": its Spec did not ask for Stdout")
	}
	return p.stdoutLines.next(ctx)
}

// lineQueue passes lines from the goroutine that reads the process's standard output to the caller of ReadLine.
// The queue has a size limit while the process is alive. After the process exits, the limit is removed, so that
// the goroutine can always finish. The queue then grows by at most the size of the pipe's buffer.
type lineQueue struct {
	mu             sync.Mutex
	unreadLines    []Line
	unreadBytes    int
	hasNoSizeLimit bool // true after the process has exited
	isClosed       bool
	changed        chan struct{} // closed and replaced by a new channel whenever the queue changes
}

func newLineQueue() *lineQueue {
	return &lineQueue{changed: make(chan struct{})}
}

// wakeWaiters wakes all goroutines that wait for a change of the queue. The caller must hold q.mu.
func (q *lineQueue) wakeWaiters() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// readLinesFrom adds the lines of r to the queue until r ends. If watch is not nil, watch is also called with each
// line.
func (q *lineQueue) readLinesFrom(r io.Reader, watch func(string)) {
	lines := &LineSplitter{OnLine: func(line Line) {
		if watch != nil {
			watch(line.Text)
		}
		q.put(line)
	}}
	_, _ = io.Copy(lines, r) // any error means the end of the output
	lines.Flush()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isClosed = true
	q.wakeWaiters()
}

func (q *lineQueue) put(line Line) {
	q.mu.Lock()
	for !q.hasNoSizeLimit && len(q.unreadLines) > 0 && (len(q.unreadLines) >= maxUnreadLines || q.unreadBytes+len(line.Text) > maxUnreadBytes) {
		changed := q.changed
		q.mu.Unlock()
		<-changed
		q.mu.Lock()
	}
	defer q.mu.Unlock()
	q.unreadLines = append(q.unreadLines, line)
	q.unreadBytes += len(line.Text)
	q.wakeWaiters()
}

func (q *lineQueue) removeSizeLimit() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.hasNoSizeLimit = true
	q.wakeWaiters()
}

func (q *lineQueue) next(ctx context.Context) (Line, error) {
	for {
		q.mu.Lock()
		if len(q.unreadLines) > 0 {
			line := q.unreadLines[0]
			q.unreadLines[0] = Line{}
			q.unreadLines = q.unreadLines[1:]
			q.unreadBytes -= len(line.Text)
			q.wakeWaiters()
			q.mu.Unlock()
			return line, nil
		}
		closed, changed := q.isClosed, q.changed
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
