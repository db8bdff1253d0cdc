package goclock

import (
	"errors"
	"os"
	"syscall"
)

// Waker makes the Go programs on one clock look at their timers. It is a named pipe that they all watch and never read.
type Waker struct {
	path string
	pipe int
}

// NewWaker takes the path of a clock's file. The caller must close the result.
func NewWaker(clockPath string) (_ *Waker, err error) {
	w := &Waker{path: clockPath + ".steps"}
	if err := errors.Join(syscall.Mkfifo(w.path, 0o600), os.Chmod(w.path, 0o644)); err != nil {
		return nil, err
	}
	w.pipe, err = syscall.Open(w.path, syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	return w, err
}

// Wake has to follow each step of the clock. Its byte stays until the next call, because the kernel drops the event of a pipe
// that is empty again.
func (w *Waker) Wake() {
	var b [1]byte
	_, _ = syscall.Read(w.pipe, b[:])  // it finds nothing the first time
	_, _ = syscall.Write(w.pipe, b[:]) // an empty pipe has room
}

// Close removes the pipe.
func (w *Waker) Close() error { return errors.Join(syscall.Close(w.pipe), os.Remove(w.path)) }
