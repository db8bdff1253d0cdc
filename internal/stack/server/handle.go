package server

import (
	"context"
	"encoding/json"
	"strconv"
	"sync/atomic"
)

// Own is a server that the stack started: processes of this machine, or a container.
type Own interface {
	// Kill sends SIGKILL and returns when it is dead. Killing a dead one does nothing.
	Kill() error
	// Restart starts it again on its port and data, after a Kill, and returns when it
	// takes connections.
	Restart(ctx context.Context) error
	// Check returns an error when it is not running.
	Check() error
	// Done is closed when it has ended.
	Done() <-chan struct{}
	// Close ends it for good.
	Close() error
}

// Life is how a server ends and starts again, whoever runs it. The zero value is that of a server given by URL.
type Life struct {
	// Started is the server if the stack has started it.
	Started Own
	// Options are what the server was started or found with.
	Options Options

	serial atomic.Int64
}

// NewName returns a name that nothing else has on the server.
func (l *Life) NewName() string {
	return Prefix + l.Options.RunID + "_" + strconv.FormatInt(l.serial.Add(1), 10)
}

// Reserve names a database or stream that the caller is about to create. On an external
// server, which the guard reaches by url, it also asks the guard to drop that resource if
// the harness dies. The caller calls release after it has dropped the resource itself.
func (l *Life) Reserve(undoKind, url string) (name string, release func(), err error) {
	name = l.NewName()
	if l.Own() {
		return name, func() {}, nil // the resource goes with the server's data
	}
	arg, err := json.Marshal(Thing{URL: url, Name: name})
	if err == nil {
		release, err = Undo(l.Options.Guard, undoKind, string(arg))
	}
	return name, release, err
}

// Own says whether the stack started the server, so that Kill and Restart work.
func (l *Life) Own() bool { return l.Started != nil }

// Kill sends SIGKILL to an own server and returns when it is dead. The error is [ErrNotOurs] for another.
func (l *Life) Kill() error {
	if !l.Own() {
		return ErrNotOurs
	}
	return l.Started.Kill()
}

// Restart kills an own server, starts it again on its ports and data, and returns when it takes connections.
func (l *Life) Restart(ctx context.Context) error {
	if err := l.Kill(); err != nil {
		return err
	}
	return l.Started.Restart(ctx)
}

// Check returns an error when an own server is not running.
func (l *Life) Check() error {
	if !l.Own() {
		return nil
	}
	return l.Started.Check()
}

// Done is closed when an own server has ended.
func (l *Life) Done() <-chan struct{} {
	if !l.Own() {
		return nil
	}
	return l.Started.Done()
}

// End ends an own server for good.
func (l *Life) End() error {
	if !l.Own() {
		return nil
	}
	return l.Started.Close()
}
