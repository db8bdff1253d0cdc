// Package backlog follows a new connection until a proxy has it. The kernel completes a connect by itself, so the client may
// already sleep and wait for an answer while the harness knows nothing of it.
package backlog

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// atWork stands for the socket of a task that waits for none.
const atWork = -1

// Tracker knows the tasks that take new connections. The zero value is ready, and safe for concurrent use.
type Tracker struct {
	mu           sync.Mutex
	socketByTask map[*Task]int32
}

// Task is a goroutine that takes new connections. It counts as at work, except while it waits for a socket that has nothing to read.
type Task struct {
	tracker *Tracker
	// isWork is nil, or the argument of [Task.AwaitWhile]. The tracker's mutex guards it.
	isWork func() bool
}

// Begin adds a task, which the caller must end.
func (t *Tracker) Begin() *Task {
	task := &Task{tracker: t}
	task.Resume()
	return task
}

// Resume adds a task again that has ended.
func (task *Task) Resume() {
	t := task.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.socketByTask == nil {
		t.socketByTask = map[*Task]int32{}
	}
	t.socketByTask[task] = atWork
}

// HasWork reports whether a client waits for one of the tasks.
func (t *Tracker) HasWork() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	sockets := make([]unix.PollFd, 0, len(t.socketByTask))
	for task, fd := range t.socketByTask {
		if fd == atWork || task.isWork != nil && task.isWork() {
			return true
		}
		sockets = append(sockets, unix.PollFd{Fd: fd, Events: unix.POLLIN})
	}
	return len(sockets) > 0 && isAnyReady(sockets...)
}

func isAnyReady(sockets ...unix.PollFd) bool {
	for {
		if count, err := unix.Poll(sockets, 0); !errors.Is(err, unix.EINTR) {
			return count != 0
		}
	}
}

// End removes the task. A second call does nothing.
func (task *Task) End() {
	task.tracker.mu.Lock()
	defer task.tracker.mu.Unlock()
	delete(task.tracker.socketByTask, task)
}

// Await returns when the socket has something to read, or is closed. The caller's own read then reports any error.
func (task *Task) Await(socket syscall.Conn) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return
	}
	defer task.setSocket(atWork)
	_ = raw.Read(func(fd uintptr) bool {
		task.setSocket(int32(fd))
		return isAnyReady(unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
	})
}

// AwaitWhile is like [Task.Await], for a client that may itself wait for the task. That counts as work whenever isWork says so.
func (task *Task) AwaitWhile(socket syscall.Conn, isWork func() bool) {
	task.setIsWork(isWork)
	defer task.setIsWork(nil)
	task.Await(socket)
}

func (task *Task) setIsWork(isWork func() bool) {
	task.tracker.mu.Lock()
	defer task.tracker.mu.Unlock()
	task.isWork = isWork
}

func (task *Task) setSocket(fd int32) {
	t := task.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, isRunning := t.socketByTask[task]; isRunning {
		t.socketByTask[task] = fd
	}
}

// Watch takes over a TCP or Unix listener. A connection to it counts as work until its one goroutine calls Accept for the next.
func (t *Tracker) Watch(l net.Listener) (net.Listener, error) {
	duplicate, err := l.(interface{ File() (*os.File, error) }).File()
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return listener{l, duplicate, t.Begin()}, nil
}

// Listen is [net.Listen] followed by [Tracker.Watch].
func (t *Tracker) Listen(network, addr string) (net.Listener, error) {
	l, err := net.Listen(network, addr)
	if err != nil {
		return nil, err
	}
	return t.Watch(l)
}

type listener struct {
	net.Listener
	duplicate *os.File // a listener itself cannot wait for a connection without accepting it
	task      *Task
}

func (l listener) Accept() (net.Conn, error) {
	l.task.Await(l.duplicate)
	return l.Listener.Accept()
}

func (l listener) Close() error {
	l.task.End()
	return errors.Join(l.Listener.Close(), l.duplicate.Close())
}
