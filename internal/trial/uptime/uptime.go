// Package uptime keeps the harness's own queries away from a server that a fault has taken down.
package uptime

import (
	"context"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
)

// Servers knows which servers of a trial are away. The zero value has none away, and so has a nil pointer. It is safe for
// concurrent use.
type Servers struct {
	mu                   sync.Mutex
	backSignalByServer   map[faults.Server]chan struct{} // has an entry while the server is away
	absenceCountByServer map[faults.Server]int
	uses                 []*use
}

// use is a running call of [Servers.TryUse].
type use struct {
	servers        []faults.Server
	cancel         context.CancelFunc
	wasInterrupted bool
}

// MarkAway cancels the current uses of the server, and allows no new ones until markBack is called. The server must
// not be away already.
func (s *Servers) MarkAway(server faults.Server) (markBack func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backSignalByServer == nil {
		s.backSignalByServer, s.absenceCountByServer = map[faults.Server]chan struct{}{}, map[faults.Server]int{}
	}
	back := make(chan struct{})
	s.backSignalByServer[server] = back
	s.absenceCountByServer[server]++
	for _, u := range s.uses {
		if slices.Contains(u.servers, server) {
			u.wasInterrupted = true
			u.cancel()
		}
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.backSignalByServer, server)
		close(back)
	}
}

// CountAbsences returns how often the server has been away.
func (s *Servers) CountAbsences(server faults.Server) int {
	if s == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.absenceCountByServer[server]
}

// TryUse calls do, unless one of the servers is away. If one goes away meanwhile, the context of do ends and its error
// is ignored. The result used is false in both cases. Without a list, do needs both servers.
func (s *Servers) TryUse(ctx context.Context, do func(context.Context) error, servers ...faults.Server) (used bool, err error) {
	if s == nil {
		return true, do(ctx)
	}
	limited, cancel := context.WithCancel(ctx)
	defer cancel()
	u := &use{servers: bothIfEmpty(servers), cancel: cancel}
	if !s.begin(u) {
		return false, ctx.Err()
	}
	err = do(limited)
	if s.end(u) {
		return false, ctx.Err()
	}
	return true, err
}

// Use is like [Servers.TryUse], but it waits for the servers, and calls do again until no server has gone away meanwhile.
func (s *Servers) Use(ctx context.Context, do func(context.Context) error, servers ...faults.Server) error {
	for {
		if used, err := s.TryUse(ctx, do, servers...); used || err != nil {
			return err
		}
		s.mu.Lock()
		back := s.backSignal(bothIfEmpty(servers))
		s.mu.Unlock()
		if back != nil {
			select {
			case <-back:
			case <-ctx.Done():
			}
		}
	}
}

func bothIfEmpty(servers []faults.Server) []faults.Server {
	if len(servers) == 0 {
		return []faults.Server{faults.Postgres, faults.Broker}
	}
	return servers
}

// backSignal returns a channel that is closed when one of the servers is back, or nil if none is away. The caller
// holds the mutex.
func (s *Servers) backSignal(servers []faults.Server) <-chan struct{} {
	for _, server := range servers {
		if back := s.backSignalByServer[server]; back != nil {
			return back
		}
	}
	return nil
}

func (s *Servers) begin(u *use) (isAllowed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backSignal(u.servers) != nil {
		return false
	}
	s.uses = append(s.uses, u)
	return true
}

func (s *Servers) end(u *use) (wasInterrupted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.uses = slices.DeleteFunc(s.uses, func(other *use) bool { return other == u })
	return u.wasInterrupted
}
