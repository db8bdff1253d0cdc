package session

import (
	"context"
	"sync"

	"github.com/outboxtest/outboxtest/internal/servers/stack"
)

// spareStacks holds the servers of the jobs that earlier runs have added. The next run takes them instead of starting
// new servers, and the session stops them when it is closed.
type spareStacks struct {
	mu     sync.Mutex
	stacks []*stack.Stack
}

// takeStack returns the servers for one more job. New servers get a broker of the given kind, but spare ones may have
// any broker and any settings.
func (s *Session) takeStack(ctx context.Context, brokerKind string) (*stack.Stack, error) {
	if st := s.spares.take(); st != nil {
		return st, nil
	}
	return s.startStack(ctx, brokerKind)
}

// take removes and returns one job's servers, or nil if there are none.
func (p *spareStacks) take() (st *stack.Stack) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.stacks) - 1; last >= 0 {
		st, p.stacks = p.stacks[last], p.stacks[:last]
	}
	return st
}

// keep keeps a job's servers for a later run, or stops them if one of them does not run.
func (p *spareStacks) keep(st *stack.Stack) error {
	if st.Check() != nil {
		return st.Close()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stacks = append(p.stacks, st)
	return nil
}
