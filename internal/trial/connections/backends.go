package connections

import (
	"context"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// BackendPIDs returns the process ids of the PostgreSQL backends that have served the instance so far. Behind the
// pooler, a backend belongs to an instance only during a transaction, so only those that serve it now are returned.
func (m *Monitor) BackendPIDs(id faults.Instance) (pids []uint64) {
	if in := m.Instances.Get(id); in == nil || !in.IsPooled {
		return m.Board.LinkState(id.To(faults.Postgres)).BackendIDs
	}
	clients, err := m.Instances.Pooler.ClientByBackend(context.Background())
	if err != nil {
		m.Recorder.AddProblem(err.Error())
	}
	for pid, client := range clients {
		if client == target.PoolerUser(id) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// poolBackendPIDs returns the process ids of the backends to which the pooler is connected, if the trial has one.
func (m *Monitor) poolBackendPIDs(ctx context.Context) ([]uint64, error) {
	if m.Instances.Pooler == nil {
		return nil, nil
	}
	clients, err := m.Instances.Pooler.ClientByBackend(ctx)
	return slices.Collect(maps.Keys(clients)), err
}
