package proc

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// pipeCapacity is the most that a pipe holds by default, so that one read empties it.
const pipeCapacity = 64 << 10

// logPipe copies a process's output from a pipe to its log.
type logPipe struct {
	pipe syscall.RawConn
	log  io.Writer

	// mu is held from a read to its write, so that output is always either in the pipe or in the log.
	mu sync.Mutex
	// nextRead is closed after the next read. It is nil if nobody waits for that.
	nextRead chan struct{}
}

func newLogPipe(pipe *os.File, log io.Writer) (*logPipe, error) {
	raw, err := pipe.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("use a pipe: %w", err)
	}
	return &logPipe{pipe: raw, log: log}, nil
}

// copyAll copies the output until it ends. It writes each part to the log first, and then to the listener.
func (l *logPipe) copyAll(listener io.Writer) {
	buffer := make([]byte, pipeCapacity)
	for {
		n := 0
		err := l.pipe.Read(func(fd uintptr) (isDone bool) {
			var err error
			n, err = l.copyOnce(int(fd), buffer)
			return !errors.Is(err, syscall.EAGAIN)
		})
		if err != nil || n <= 0 {
			return
		}
		_, _ = listener.Write(buffer[:n])
	}
}

func (l *logPipe) copyOnce(fd int, buffer []byte) (n int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n, err = syscall.Read(fd, buffer); errors.Is(err, syscall.EINTR); {
		n, err = syscall.Read(fd, buffer)
	}
	if n > 0 {
		_, _ = l.log.Write(buffer[:n])
	}
	if l.nextRead != nil {
		close(l.nextRead)
		l.nextRead = nil
	}
	return n, err
}

// awaitWrittenOutput returns when the log has what the process wrote before the call. The timeout expires only if a
// listener blocks.
func (l *logPipe) awaitWrittenOutput(done <-chan struct{}) {
	l.mu.Lock()
	if !l.hasOutput() {
		l.mu.Unlock()
		return
	}
	if l.nextRead == nil {
		l.nextRead = make(chan struct{})
	}
	nextRead := l.nextRead
	l.mu.Unlock()
	select {
	case <-nextRead:
	case <-done:
	case <-time.After(outputDrainTimeout):
	}
}

func (l *logPipe) hasOutput() bool {
	state := []unix.PollFd{{Events: unix.POLLIN}}
	_ = l.pipe.Control(func(fd uintptr) { // a closed pipe has no output
		state[0].Fd = int32(fd)
		for _, err := unix.Poll(state, 0); errors.Is(err, syscall.EINTR); {
			_, err = unix.Poll(state, 0)
		}
	})
	return state[0].Revents&unix.POLLIN != 0
}
