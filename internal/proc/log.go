package proc

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"sync"
)

// boundedLog is a log file of limited size, which keeps the beginning (head) and the end (tail) of a process's
// output. The head is written to the file immediately, so that it survives if the harness is killed. The tail
// stays in a ring buffer until Close writes it to the file.
type boundedLog struct {
	mu       sync.Mutex
	file     *os.File // if nil, only the tail is kept
	redact   redactor
	headRoom int64 // how many more bytes may be written directly to the file
	midline  bool  // the file does not end with a newline
	ring     []byte
	tailSize int
	start    int // the index of the oldest byte, once the ring is full
	lost     int64
	err      error
	recent   []byte // the last bytes that were written to the file; Tail needs them
}

func openLog(path string, size int64, secrets []string) (*boundedLog, error) {
	if size <= 0 {
		size = DefaultMaxLog
	}
	half := max(size/2, 1)
	l := &boundedLog{headRoom: size - half, tailSize: int(half), redact: newRedactor(secrets)}
	if path == "" {
		l.headRoom = 0
		return l, nil
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open its log: %w", err)
	}
	l.file = f
	return l, nil
}

// Write never fails, because the output must be read to its end even if the log cannot be written.
func (l *boundedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keep(l.redact.push(p))
	return len(p), nil
}

func (l *boundedLog) keep(p []byte) {
	if n := min(l.headRoom, int64(len(p))); n > 0 {
		l.toFile(p[:n])
		l.recent = lastOf(append(l.recent, p[:n]...), l.tailSize)
		l.headRoom -= n
		p = p[n:]
	}
	if len(p) == 0 {
		return
	}
	if over := len(p) - l.tailSize; over > 0 {
		l.lost += int64(len(l.ring) + over)
		l.ring, l.start = append(l.ring[:0], p[over:]...), 0
		return
	}
	grow := min(l.tailSize-len(l.ring), len(p))
	l.ring = append(l.ring, p[:grow]...)
	for p = p[grow:]; len(p) > 0; {
		n := copy(l.ring[l.start:], p)
		l.start = (l.start + n) % l.tailSize
		l.lost += int64(n)
		p = p[n:]
	}
}

func (l *boundedLog) toFile(p []byte) {
	if l.file == nil || len(p) == 0 {
		return
	}
	if _, err := l.file.Write(p); err != nil && l.err == nil {
		l.err = fmt.Errorf("write the log %s: %w", l.file.Name(), err)
	}
	l.midline = p[len(p)-1] != '\n'
}

func (l *boundedLog) tail() []byte {
	return slices.Concat(l.ring[l.start:], l.ring[:l.start])
}

// Tail returns the end of the output so far.
func (l *boundedLog) Tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lost > 0 {
		return string(l.tail())
	}
	return string(lastOf(slices.Concat(l.recent, l.tail()), l.tailSize))
}

// Close writes the buffered end of the output to the file.
func (l *boundedLog) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keep(l.redact.flush())
	if l.file == nil {
		return nil
	}
	end := l.tail()
	if l.lost > 0 {
		// Drop the incomplete first line of the tail, unless the tail has no other line.
		if i := bytes.IndexByte(end, '\n'); i >= 0 && i < len(end)-1 {
			l.lost += int64(i + 1)
			end = end[i+1:]
		}
		if l.midline {
			l.toFile([]byte{'\n'})
		}
		l.toFile(fmt.Appendf(nil, "... %d bytes left out ...\n", l.lost))
	}
	l.toFile(end)
	if err := l.file.Close(); err != nil && l.err == nil {
		l.err = fmt.Errorf("close the log %s: %w", l.file.Name(), err)
	}
	l.file = nil
	return l.err
}

func lastOf(p []byte, n int) []byte {
	if len(p) > n {
		return append([]byte(nil), p[len(p)-n:]...)
	}
	return p
}
