package target

import (
	"net"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// ConsumersWithPool returns the instances that have forked workers, or have had one while [Group.WatchesForks] was set.
func (g *Group) ConsumersWithPool() (instances []string) {
	for _, in := range g.WithRole(faults.Consumer) {
		if in.hasForked.Load() || len(proc.ForkedWorkers(in.LocalPIDs())) > 0 {
			instances = append(instances, in.ID.String())
		}
	}
	return instances
}

// noteForkedClient sees a worker that lives for only one job, because that waits for the answer to its first bytes.
func (s *isolation) noteForkedClient(client net.Conn) {
	in := s.instance
	isWatched := in != nil && in.group != nil && in.group.WatchesForks.Load()
	addr, isTCP := client.RemoteAddr().(*net.TCPAddr)
	if !isWatched || !isTCP || !in.ID.Is(faults.Consumer) {
		return
	}
	if _, isForked := proc.WorkerWithPort(in.LocalPIDs(), addr.Port); isForked {
		in.hasForked.Store(true)
	}
}
