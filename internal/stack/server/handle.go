package server

import (
	"context"
	"encoding/json"
	"strconv"
	"sync/atomic"
)

// Managed is a server that the harness started, as local processes or as a container.
type Managed interface {
	// Kill sends SIGKILL and waits until the server is dead. It does nothing if the server is already dead.
	Kill() error
	// Restart starts the killed server on the same port and data, and waits until it accepts connections.
	Restart(ctx context.Context) error
	// Check returns an error if the server is not running.
	Check() error
	// Done is closed when the server has exited.
	Done() <-chan struct{}
	// Close stops the server for good.
	Close() error
}

// Handle controls a server, whether it is managed or external, and names what the run creates on it.
type Handle struct {
	// Managed is nil for an external server.
	Managed Managed
	// Options are what the server was started or found with.
	Options Options

	serial atomic.Int64
}

// NewName returns a name that nothing else has on the server.
func (l *Handle) NewName() string {
	return NamePrefix + l.Options.RunID + "_" + strconv.FormatInt(l.serial.Add(1), 10)
}

// Reserve names a database or stream that the caller is about to create. On an external
// server, which the guard reaches by url, it also asks the guard to drop that resource if
// the harness dies. The caller calls release after it has dropped the resource itself.
func (l *Handle) Reserve(undoKind, url string) (name string, release func(), err error) {
	name = l.NewName()
	if l.IsManaged() {
		return name, func() {}, nil // the resource goes with the server's data
	}
	arg, err := json.Marshal(Resource{URL: url, Name: name})
	if err == nil {
		release, err = RegisterUndo(l.Options.Guard, undoKind, string(arg))
	}
	return name, release, err
}

// IsManaged reports whether the harness started the server. Kill and Restart work only then.
func (l *Handle) IsManaged() bool { return l.Managed != nil }

// Kill sends SIGKILL to a managed server and waits until it is dead. For an external server it returns
// [ErrNotManaged].
func (l *Handle) Kill() error {
	if !l.IsManaged() {
		return ErrNotManaged
	}
	return l.Managed.Kill()
}

// Restart kills a managed server, starts it on the same ports and data, and waits until it accepts connections.
func (l *Handle) Restart(ctx context.Context) error {
	if err := l.Kill(); err != nil {
		return err
	}
	return l.Managed.Restart(ctx)
}

// Check returns an error if a managed server is not running.
func (l *Handle) Check() error {
	if !l.IsManaged() {
		return nil
	}
	return l.Managed.Check()
}

// Done is closed when a managed server has exited. It is nil for an external server.
func (l *Handle) Done() <-chan struct{} {
	if !l.IsManaged() {
		return nil
	}
	return l.Managed.Done()
}

// Stop stops a managed server for good. It does nothing for an external server.
func (l *Handle) Stop() error {
	if !l.IsManaged() {
		return nil
	}
	return l.Managed.Close()
}
