package server

import (
	"context"
	"encoding/json"
	"strconv"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// Managed is a server that the harness started, as local processes or as a container.
type Managed interface {
	// Kill sends SIGKILL and waits until the server is dead. It does nothing if the server is already dead.
	Kill() error
	// RequestShutdown sends the signal for an orderly shutdown. It does not wait for the exit.
	RequestShutdown() error
	// Restart starts the ended server on the same port and data, and waits until it accepts connections.
	Restart(ctx context.Context) error
	// Check returns an error if the server is not running.
	Check() error
	// Done returns a channel that is closed when the server has exited.
	Done() <-chan struct{}
	// Close stops the server permanently.
	Close() error
}

// Handle controls a managed or external server. It also generates the names of the databases and streams that a
// run creates on the server.
type Handle struct {
	// Managed is nil for an external server.
	Managed Managed
	// Options holds the options that were used to start or find the server.
	Options Options

	lastNameNumber atomic.Int64
}

// NewName returns a new, unique name for a database or stream on the server.
func (l *Handle) NewName() string {
	return NamePrefix + l.Options.RunID + "_" + strconv.FormatInt(l.lastNameNumber.Add(1), 10)
}

// ReserveResourceName returns the name for a database or stream that the caller is about to create. On an external server, the
// guard process is also asked to drop that database or stream if the harness dies. The guard process would connect
// to the given URL to do so. If the caller drops the database or stream itself, the caller must then call release.
func (l *Handle) ReserveResourceName(undoKind, url string) (name string, release func(), err error) {
	name = l.NewName()
	if l.IsManaged() {
		return name, func() {}, nil // the resource is deleted together with the server's data
	}
	arg, err := json.Marshal(Resource{URL: url, Name: name})
	if err == nil {
		release, err = RegisterCleanup(l.Options.Guard, undoKind, string(arg))
	}
	return name, release, err
}

// IsManaged reports whether the harness started the server. Kill and Restart work only on such a server.
func (l *Handle) IsManaged() bool { return l.Managed != nil }

// Kill sends SIGKILL to a managed server and waits until it is dead. For an external server it returns
// [ErrNotManaged].
func (l *Handle) Kill() error {
	if !l.IsManaged() {
		return ErrNotManaged
	}
	return l.Managed.Kill()
}

// RequestShutdown asks a managed server to shut down in order. [Handle.Done] tells when it has. For an external server
// it returns [ErrNotManaged].
func (l *Handle) RequestShutdown() error {
	if !l.IsManaged() {
		return ErrNotManaged
	}
	return l.Managed.RequestShutdown()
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

// Done returns a channel that is closed when a managed server has exited. It returns nil for an external server.
func (l *Handle) Done() <-chan struct{} {
	if !l.IsManaged() {
		return nil
	}
	return l.Managed.Done()
}

// Stop stops a managed server permanently. It does nothing for an external server.
func (l *Handle) Stop() error {
	if !l.IsManaged() {
		return nil
	}
	return l.Managed.Close()
}

// LocalPID returns the id of the server's process, or 0 if the server has no process of its own on this machine.
func (l *Handle) LocalPID() int {
	managed := l.Managed
	if tenant, ok := managed.(*Tenant); ok {
		managed = tenant.Managed
	}
	if child, ok := managed.(interface{ Process() *proc.Process }); ok {
		return child.Process().Pid()
	}
	return 0
}

// TakeOver reports whether no other job shares the server. If so, none will from now on.
func (l *Handle) TakeOver() bool {
	tenant, isPooled := l.Managed.(*Tenant)
	return !isPooled || tenant.TakeOver()
}
