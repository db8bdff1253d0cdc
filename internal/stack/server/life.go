package server

import (
	"context"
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
