package session

import (
	"context"
	"errors"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/outer"
)

// LazyEngine connects to the container engine when a server or a role first needs it.
type LazyEngine struct {
	Options engine.Options

	mu     sync.Mutex
	engine *engine.Engine
}

// Connect returns the connection to the container engine. The first successful call opens the connection, and
// later calls reuse it.
func (l *LazyEngine) Connect(ctx context.Context) (*engine.Engine, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if outer.IsInside() {
		return nil, errors.New("the outer container has no container engine, and runs only unpacked images")
	}
	if l.engine == nil {
		e, err := engine.Connect(ctx, l.Options)
		if err != nil {
			return nil, err
		}
		l.engine = e
	}
	return l.engine, nil
}

// close removes all containers, networks and images that the session has created. A second call is harmless.
func (l *LazyEngine) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.engine
	if l.engine = nil; e == nil {
		return nil
	}
	return e.Close()
}
