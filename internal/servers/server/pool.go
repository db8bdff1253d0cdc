package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
)

// MaxTenants is the number of jobs that share one server. The clock skips only while the server sleeps, which a server with
// many more jobs would rarely do.
const MaxTenants = 8

// ErrShared means that a server was not ended, because other jobs use it.
var ErrShared = errors.New("other jobs use this server")

// Pool lets jobs share managed servers of one kind. A server starts with its first tenant, and ends with its last.
type Pool struct {
	// Dir is an existing folder, in which each server gets a folder of its own.
	Dir string

	mu   sync.Mutex
	open *pooledServer // the server that the next tenant may join, or nil
}

type pooledServer struct {
	startTurn chan struct{} // holds a value while a tenant starts the server
	// The pool's lock guards the other fields.
	managed                  Managed // nil until a start has succeeded
	dir                      string
	joinedCount, tenantCount int
}

func (s *pooledServer) hasExited() bool { return s.managed != nil && s.managed.Check() != nil }

// Tenant is one job's use of a server in a [Pool]. It can end the server only while it is the only tenant.
type Tenant struct {
	Managed
	// Number is below [MaxTenants]. No other tenant of the server has ever had it.
	Number int

	pool   *Pool
	server *pooledServer
	leave  func() error
}

// Join returns a tenant of a running server. If none has room, it calls start with an empty folder. The caller closes the tenant.
func (p *Pool) Join(ctx context.Context, start func(dir string) (Managed, error)) (*Tenant, error) {
	t := p.addTenant()
	if err := t.ensureStarted(ctx, start); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

func (p *Pool) addTenant() *Tenant {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open == nil || p.open.joinedCount == MaxTenants || p.open.hasExited() {
		p.open = &pooledServer{startTurn: make(chan struct{}, 1)}
	}
	s := p.open
	t := &Tenant{Number: s.joinedCount, pool: p, server: s}
	t.leave = sync.OnceValue(t.remove)
	s.joinedCount++
	s.tenantCount++
	return t
}

func (t *Tenant) ensureStarted(ctx context.Context, start func(dir string) (Managed, error)) error {
	s := t.server
	select {
	case s.startTurn <- struct{}{}:
		defer func() { <-s.startTurn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if t.Managed = s.managed; t.Managed != nil {
		return nil
	}
	dir, err := os.MkdirTemp(t.pool.Dir, "shared-")
	if err != nil {
		return fmt.Errorf("make the folder of a shared server: %w", err)
	}
	if t.Managed, err = start(dir); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	t.pool.mu.Lock()
	defer t.pool.mu.Unlock()
	s.managed, s.dir = t.Managed, dir
	return nil
}

// TakeOver reports whether this is the server's only tenant. If so, the server takes no other from now on.
func (t *Tenant) TakeOver() bool {
	t.pool.mu.Lock()
	defer t.pool.mu.Unlock()
	return t.takeOverLocked()
}

func (t *Tenant) takeOverLocked() bool {
	isAlone := t.server.tenantCount == 1
	if isAlone && t.pool.open == t.server {
		t.pool.open = nil
	}
	return isAlone
}

// Kill implements [Managed].
func (t *Tenant) Kill() error {
	if !t.TakeOver() {
		return ErrShared
	}
	return t.Managed.Kill()
}

// RequestShutdown implements [Managed].
func (t *Tenant) RequestShutdown() error {
	if !t.TakeOver() {
		return ErrShared
	}
	return t.Managed.RequestShutdown()
}

// Close implements [Managed]. The last tenant stops the server. A second call returns the same result.
func (t *Tenant) Close() error { return t.leave() }

func (t *Tenant) remove() error {
	t.pool.mu.Lock()
	isLast := t.takeOverLocked()
	t.server.tenantCount--
	t.pool.mu.Unlock()
	if !isLast || t.server.managed == nil {
		return nil
	}
	return errors.Join(t.server.managed.Close(), os.RemoveAll(t.server.dir))
}
