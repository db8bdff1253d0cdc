package target

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// switchboardLine is the way from the switchboard to the proxy of one instance.
type switchboardLine struct {
	Instance faults.Instance
	Server   faults.Server
	// IsPublisher is true if the instance's role takes the events out of the outbox.
	IsPublisher bool
	// Process returns the instance's running process, or nil.
	Process func() *proc.Process
	// Admit takes a connection, and closes it in the end.
	Admit func(*net.TCPConn)
}

// switchboard leads each connection to a destination to the proxy of the instance that opened it, whichever of the
// trial's addresses it dialled. A service keeps the URL of a webhook in its database, so one instance often dials an
// address that another one was given, or that the setup has registered for all of them.
//
// The listeners outlive the processes and proxies of the trial's setup, so that a stored URL stays valid. The methods are
// safe for concurrent use, and the zero value is ready to use.
type switchboard struct {
	goroutines sync.WaitGroup
	backlog    backlog.Tracker

	mu                  sync.Mutex
	listenerByLink      map[faults.Link]net.Listener // the shared listener has no instance
	lines               []switchboardLine
	reportUnknownCaller func(why string, hasHungUp bool)
}

// SharedAddr returns the host:port that belongs to no instance.
func (s *switchboard) SharedAddr() (string, error) { return s.Addr(faults.Link{Server: faults.Broker}) }

// Addr returns the instance's own host:port. A connection to it counts as the instance's, unless another instance is
// known to have opened it.
func (s *switchboard) Addr(id faults.Link) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.listenerByLink[id] == nil {
		listener, err := s.backlog.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			return "", fmt.Errorf("listen for the connections to the destination: %w", err)
		}
		if s.listenerByLink == nil {
			s.listenerByLink = map[faults.Link]net.Listener{}
		}
		s.listenerByLink[id] = listener
		s.goroutines.Go(func() { s.accept(listener, id) })
	}
	return s.listenerByLink[id].Addr().String(), nil
}

// Connect replaces the lines. The switchboard closes a connection to the shared address whose instance it cannot find,
// and tells reportUnknownCaller why. A caller that has hung up has seen no answer, so to it the connection just broke.
func (s *switchboard) Connect(lines []switchboardLine, reportUnknownCaller func(why string, hasHungUp bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lines, s.reportUnknownCaller = lines, reportUnknownCaller
}

// Disconnect makes the switchboard close all new connections. It does nothing on a nil switchboard.
func (s *switchboard) Disconnect() {
	if s != nil {
		s.Connect(nil, nil)
	}
}

// Close closes the listeners. It does nothing on a nil switchboard.
func (s *switchboard) Close() (err error) {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	for _, listener := range s.listenerByLink {
		err = errors.Join(err, listener.Close())
	}
	clear(s.listenerByLink)
	s.mu.Unlock()
	s.goroutines.Wait()
	return err
}

func (s *switchboard) accept(listener net.Listener, dialled faults.Link) {
	for {
		client, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		} else if err == nil {
			s.route(client.(*net.TCPConn), dialled) // one at a time, so that the connections keep their order
		}
	}
}

func (s *switchboard) route(client *net.TCPConn, dialled faults.Link) {
	s.mu.Lock()
	lines, report := s.lines, s.reportUnknownCaller
	s.mu.Unlock()
	lines = slices.DeleteFunc(slices.Clone(lines), func(l switchboardLine) bool { return l.Server != dialled.Server })
	line, err := findCaller(lines, client, dialled.Instance)
	if err == nil {
		line.Admit(client)
		return
	}
	if len(lines) > 0 {
		report("a connection to {{.Broker.SharedURL}} was closed, because "+err.Error(), errors.Is(err, proc.ErrPeerClosed))
	}
	_ = client.Close() // nothing was written to it
}

// findCaller returns the line of the instance that has opened the connection.
func findCaller(lines []switchboardLine, client *net.TCPConn, dialled faults.Instance) (switchboardLine, error) {
	likely := slices.DeleteFunc(slices.Clone(lines), func(l switchboardLine) bool {
		return l.Instance != dialled && (dialled != faults.Instance{} || !l.IsPublisher)
	})
	candidates := slices.Concat(likely, lines) // the search ends at the first match
	processes := make([]*proc.Process, len(candidates))
	for i, l := range candidates {
		processes[i] = l.Process()
	}
	i, err := proc.FindPeer(client, processes)
	switch {
	case err == nil:
		return candidates[i], nil
	case len(likely) == 1 && (dialled != faults.Instance{} || !errors.Is(err, proc.ErrPeerIsOther)):
		return likely[0], nil
	}
	return switchboardLine{}, err
}
