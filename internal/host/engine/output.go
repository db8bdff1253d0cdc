package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// maxUnreadLines is the maximum number of unread output lines. At this limit, the container blocks on its next
// write.
const maxUnreadLines = 4096

// outputCollector collects a container's output line by line, from one start to the next exit.
type outputCollector struct {
	redactor    *strings.Replacer // masks secrets
	onLine      func(string)
	stdoutLines chan proc.Line // nil unless Spec.PipeStdout is set
	exited      chan struct{}  // closed when the container has exited

	mu             sync.Mutex
	logFile        *os.File // nil if Spec.LogPath is empty
	headBytesLeft  int64    // how many more bytes may be written directly to the file
	maxRecentBytes int64
	recentLines    []recentLine // the latest lines, with a total size of at most maxRecentBytes
	recentBytes    int64        // the total size of recentLines
	omittedBytes   int64        // the number of bytes that are neither in the file nor in recentLines
	writeErr       error
}

// recentLine is one of the latest lines of output.
type recentLine struct {
	text        string
	isInLogFile bool
}

func newOutputCollector(s Spec) (*outputCollector, error) {
	maxSize := s.MaxLogBytes
	if maxSize <= 0 {
		maxSize = proc.DefaultMaxLogBytes
	}
	o := &outputCollector{onLine: s.OnLine, exited: make(chan struct{}), maxRecentBytes: maxSize / 2}
	var pairs []string
	for _, secret := range s.Secrets {
		if secret != "" {
			pairs = append(pairs, secret, "***")
		}
	}
	o.redactor = strings.NewReplacer(pairs...)
	if s.PipeStdout {
		o.stdoutLines = make(chan proc.Line, maxUnreadLines)
	}
	if s.LogPath != "" {
		var err error
		if o.logFile, err = os.OpenFile(s.LogPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644); err != nil {
			return nil, fmt.Errorf("open its log: %w", err)
		}
		o.headBytesLeft = o.maxRecentBytes
	}
	return o, nil
}

// writers returns the writers for the two output streams. Only one goroutine may use them.
func (o *outputCollector) writers() (stdout, stderr *proc.LineSplitter) {
	keep := func(l proc.Line) { o.logLine(l.Text) }
	stdout, stderr = &proc.LineSplitter{OnLine: keep}, &proc.LineSplitter{OnLine: keep}
	if o.stdoutLines != nil {
		stdout.OnLine = o.enqueueStdoutLine
	}
	return stdout, stderr
}

// enqueueStdoutLine keeps a line of standard output for ReadLine.
func (o *outputCollector) enqueueStdoutLine(l proc.Line) {
	if o.onLine != nil {
		o.onLine(o.redactor.Replace(l.Text))
	}
	select {
	case o.stdoutLines <- l:
		return
	default:
	}
	select {
	case o.stdoutLines <- l:
	case <-o.exited: // the queue is full and the container has exited, so the line is dropped
	}
}

// logLine adds a line to the log.
func (o *outputCollector) logLine(text string) {
	text = o.redactor.Replace(text)
	if o.onLine != nil {
		o.onLine(text)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	l := recentLine{text: text + "\n"}
	size := int64(len(l.text))
	if o.logFile != nil && o.headBytesLeft >= size {
		o.writeToFile(l.text)
		o.headBytesLeft -= size
		l.isInLogFile = true
	} else {
		o.headBytesLeft = 0
	}
	o.recentLines = append(o.recentLines, l)
	o.recentBytes += size
	for len(o.recentLines) > 1 && o.recentBytes > o.maxRecentBytes {
		first := o.recentLines[0]
		o.recentLines = o.recentLines[1:]
		o.recentBytes -= int64(len(first.text))
		if !first.isInLogFile {
			o.omittedBytes += int64(len(first.text))
		}
	}
}

func (o *outputCollector) writeToFile(text string) {
	if _, err := o.logFile.WriteString(text); err != nil && o.writeErr == nil {
		o.writeErr = fmt.Errorf("write its log: %w", err)
	}
}

func (o *outputCollector) tail() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all strings.Builder
	for _, l := range o.recentLines {
		all.WriteString(l.text)
	}
	return all.String()
}

// nextLine waits for a line of standard output.
func (o *outputCollector) nextLine(ctx context.Context) (proc.Line, error) {
	if o.stdoutLines == nil {
		return proc.Line{}, errors.New("read a line of a container: its Spec did not ask for Stdout")
	}
	select {
	case l, ok := <-o.stdoutLines:
		if !ok {
			return l, io.EOF
		}
		return l, nil
	case <-ctx.Done():
		return proc.Line{}, ctx.Err()
	}
}

// markExited records that the container has exited. This unblocks enqueue if the queue of lines is full.
func (o *outputCollector) markExited() { close(o.exited) }

// close writes the buffered last lines to the log file, and closes the file. No more output may be written after
// close.
func (o *outputCollector) close() error {
	if o.stdoutLines != nil {
		close(o.stdoutLines)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.logFile == nil {
		return nil
	}
	if o.omittedBytes > 0 {
		o.writeToFile(fmt.Sprintf("... %d bytes left out ...\n", o.omittedBytes))
	}
	for _, l := range o.recentLines {
		if !l.isInLogFile {
			o.writeToFile(l.text)
		}
	}
	return errors.Join(o.writeErr, o.logFile.Close())
}
