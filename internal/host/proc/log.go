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
	mu               sync.Mutex
	file             *os.File // if nil, only the tail is kept
	redactor         redactor
	headBytesLeft    int64 // how many more bytes may be written directly to the file
	fileEndsMidLine  bool  // the file does not end with a newline
	tailRingBuffer   []byte
	maxTailBytes     int
	ringStartIndex   int // the index of the oldest byte, once the ring is full
	omittedBytes     int64
	writeErr         error
	lastWrittenBytes []byte // the last bytes that were written to the file; Tail needs them
}

func openLog(path string, size int64, secrets []string) (*boundedLog, error) {
	if size <= 0 {
		size = DefaultMaxLogBytes
	}
	half := max(size/2, 1)
	l := &boundedLog{headBytesLeft: size - half, maxTailBytes: int(half), redactor: newRedactor(secrets)}
	if path == "" {
		l.headBytesLeft = 0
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
	l.appendOutput(l.redactor.redactChunk(p))
	return len(p), nil
}

func (l *boundedLog) appendOutput(p []byte) {
	if n := min(l.headBytesLeft, int64(len(p))); n > 0 {
		l.writeToFile(p[:n])
		l.lastWrittenBytes = lastBytes(append(l.lastWrittenBytes, p[:n]...), l.maxTailBytes)
		l.headBytesLeft -= n
		p = p[n:]
	}
	if len(p) == 0 {
		return
	}
	if over := len(p) - l.maxTailBytes; over > 0 {
		l.omittedBytes += int64(len(l.tailRingBuffer) + over)
		l.tailRingBuffer, l.ringStartIndex = append(l.tailRingBuffer[:0], p[over:]...), 0
		return
	}
	grow := min(l.maxTailBytes-len(l.tailRingBuffer), len(p))
	l.tailRingBuffer = append(l.tailRingBuffer, p[:grow]...)
	for p = p[grow:]; len(p) > 0; {
		n := copy(l.tailRingBuffer[l.ringStartIndex:], p)
		l.ringStartIndex = (l.ringStartIndex + n) % l.maxTailBytes
		l.omittedBytes += int64(n)
		p = p[n:]
	}
}

func (l *boundedLog) writeToFile(p []byte) {
	if l.file == nil || len(p) == 0 {
		return
	}
	if _, err := l.file.Write(p); err != nil && l.writeErr == nil {
		l.writeErr = fmt.Errorf("write the log %s: %w", l.file.Name(), err)
	}
	l.fileEndsMidLine = p[len(p)-1] != '\n'
}

func (l *boundedLog) bufferedTail() []byte {
	return slices.Concat(l.tailRingBuffer[l.ringStartIndex:], l.tailRingBuffer[:l.ringStartIndex])
}

// Tail returns the end of the output so far.
func (l *boundedLog) Tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.omittedBytes > 0 {
		return string(l.bufferedTail())
	}
	return string(lastBytes(slices.Concat(l.lastWrittenBytes, l.bufferedTail()), l.maxTailBytes))
}

// Close writes the buffered end of the output to the file.
func (l *boundedLog) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.appendOutput(l.redactor.flush())
	if l.file == nil {
		return nil
	}
	end := l.bufferedTail()
	if l.omittedBytes > 0 {
		// Drop the incomplete first line of the tail, unless the tail has no other line.
		if i := bytes.IndexByte(end, '\n'); i >= 0 && i < len(end)-1 {
			l.omittedBytes += int64(i + 1)
			end = end[i+1:]
		}
		if l.fileEndsMidLine {
			l.writeToFile([]byte{'\n'})
		}
		l.writeToFile(fmt.Appendf(nil, "... %d bytes left out ...\n", l.omittedBytes))
	}
	l.writeToFile(end)
	if err := l.file.Close(); err != nil && l.writeErr == nil {
		l.writeErr = fmt.Errorf("close the log %s: %w", l.file.Name(), err)
	}
	l.file = nil
	return l.writeErr
}

func lastBytes(p []byte, n int) []byte {
	if len(p) > n {
		return append([]byte(nil), p[len(p)-n:]...)
	}
	return p
}
