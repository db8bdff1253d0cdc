// Package connections asks the servers about the target's connections. It finds out which transactions are open,
// which backend waits for a lock, and which connections bypass the proxies.
package connections

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/uptime"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// LockPollInterval is how often PostgreSQL is asked whether one backend waits for another.
const LockPollInterval = 50 * time.Millisecond

// Monitor compares the connections that the servers report with the connections that go through the trial's
// proxies.
type Monitor struct {
	DB        database.Database
	Broker    broker.Broker
	Board     *wire.Board
	Instances *target.Group
	Recorder  *recorder.Recorder
	Uptime    *uptime.Servers
	Log       *slog.Logger
}

// AwaitNoOpenTransactions waits until no backend of the trial's database is in a transaction, and then adds a `quiesced` event to
// the history. The wait is needed because a backend can commit seconds after its client has died. A client that still runs must be suspended.
func (m *Monitor) AwaitNoOpenTransactions(ctx context.Context) error {
	const timeout = 60 * time.Second
	suspended := m.Board.LiveBackendIDs()[faults.Postgres]
	busy, err := m.AwaitNoMatchingBackend(ctx, timeout, func(b database.Backend) bool { return b.Transaction != "" && !slices.Contains(suspended, b.ID) })
	if err != nil {
		return fmt.Errorf("wait for the backends to finish: %w", err)
	}
	if busy > 0 {
		return fmt.Errorf("%d backends of the trial's database still had a transaction %v after every process was dead", busy, timeout)
	}
	prepared, err := m.CountPreparedTransactions(ctx)
	if err != nil {
		return err
	}
	if prepared > 0 {
		m.Recorder.AddProblem(fmt.Sprintf("the target's recovery did not end %d prepared transactions: the harness rolls them back and does not judge what they wrote", prepared))
	}
	m.Recorder.Add(properties.Event{Kind: properties.KindQuiesced})
	return nil
}

// CountPreparedTransactions counts the prepared transactions in the trial's database.
func (m *Monitor) CountPreparedTransactions(ctx context.Context) (int, error) {
	return m.DB.CountPreparedTransactions(ctx)
}

// CountOrphanTransactions counts the backends that are still in a transaction after a fault has broken their
// connection. Such a transaction may still commit.
func (m *Monitor) CountOrphanTransactions(ctx context.Context) (int, error) {
	backends, err := m.DB.Backends(ctx)
	if err != nil {
		return 0, fmt.Errorf("look for transactions of dead processes: %w", err)
	}
	// The pooler closes the server connection of a client that leaves in a transaction.
	connected, err := m.poolBackendPIDs(ctx)
	if err != nil {
		return 0, err
	}
	connected = append(connected, m.Board.LiveBackendIDs()[faults.Postgres]...)
	return len(slices.DeleteFunc(backends, func(b database.Backend) bool {
		return b.Transaction == "" || slices.Contains(connected, b.ID)
	})), nil
}

// AwaitBackendsEnded waits until the backends with these process ids have ended, or are back in the pooler's pool.
func (m *Monitor) AwaitBackendsEnded(ctx context.Context, pids []uint64) error {
	const timeout = 30 * time.Second
	pool, err := m.poolBackendPIDs(ctx)
	if err != nil {
		return err
	}
	left, err := m.AwaitNoMatchingBackend(ctx, timeout, func(b database.Backend) bool {
		return slices.Contains(pids, b.ID) && (b.Transaction != "" || !slices.Contains(pool, b.ID))
	})
	if err != nil {
		return fmt.Errorf("wait until the dead process's backends are gone: %w", err)
	}
	if left > 0 {
		return fmt.Errorf("%d backends of a dead process were still there after %v", left, timeout)
	}
	return nil
}

// AwaitNoMatchingBackend waits until no PostgreSQL backend of the trial's database meets the given condition. If
// the timeout expires first, the method returns the number of backends that still meet the condition.
func (m *Monitor) AwaitNoMatchingBackend(ctx context.Context, timeout time.Duration, matches func(database.Backend) bool) (left int, err error) {
	for clock := m.Recorder.NewStopwatch(); ; clock.Tick() {
		var backends []database.Backend // a server that is away has none
		if _, err := m.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
			backends, err = m.DB.Backends(ctx)
			return err
		}, faults.Postgres); err != nil {
			return 0, err
		}
		left = len(slices.DeleteFunc(backends, func(b database.Backend) bool { return !matches(b) }))
		if left == 0 || clock.Expired(timeout) {
			return left, nil
		}
		if err := wait.Sleep(ctx, min(time.Millisecond+clock.Elapsed()/4, LockPollInterval)); err != nil {
			return left, err
		}
	}
}

// AwaitBlockedByLock waits until some instance is blocked by a PostgreSQL lock. The parameter holder names the
// instance that must hold the lock. Only instances for which isWaiter returns true are checked. The result is
// false if the context ends first, or if keepWaiting returns false.
func (m *Monitor) AwaitBlockedByLock(ctx context.Context, isWaiter func(faults.Instance) bool, holder faults.Instance, keepWaiting func() bool) bool {
	for wait.Sleep(ctx, LockPollInterval) == nil && keepWaiting() {
		var waiters []uint64
		for _, other := range m.Instances.All() {
			if other.ID != holder && isWaiter(other.ID) {
				waiters = append(waiters, m.BackendPIDs(other.ID)...)
			}
		}
		blocked, err := m.DB.IsBlockedBy(ctx, waiters, m.BackendPIDs(holder))
		if err != nil && ctx.Err() == nil {
			m.Log.Debug("the database did not say which backends wait for locks", "error", err)
		}
		if blocked {
			return true
		}
	}
	return false
}

// RecordUnproxiedConnections records the connections to the servers that do not go through a proxy.
func (m *Monitor) RecordUnproxiedConnections(ctx context.Context) error {
	// If a client dies during its handshake, the proxy never learns the server's id for that connection. The
	// connection then seems to bypass the proxy. NATS closes such a connection after two seconds.
	const handshakeTimeout = 3 * time.Second
	begin := m.Recorder.Now()
	return m.Recorder.PollUntil(ctx, func() (bool, error) {
		var bypasses []string
		err := m.Uptime.Use(ctx, func(ctx context.Context) (err error) {
			bypasses, err = m.findUnproxiedConnections(ctx)
			return err
		})
		if err != nil {
			return false, fmt.Errorf("look for connections that bypass the proxies: %w", err)
		}
		done := len(bypasses) == 0 || m.Recorder.Now().Sub(begin) > handshakeTimeout
		if done {
			m.Recorder.AddLedger(properties.Ledger{Name: properties.LedgerBackends, Bypassed: bypasses})
		}
		return done, nil
	})
}

func (m *Monitor) findUnproxiedConnections(ctx context.Context) (list []string, err error) {
	backends, err := m.DB.Backends(ctx)
	if err != nil {
		return nil, err
	}
	pool, err := m.poolBackendPIDs(ctx)
	if err != nil {
		return nil, err
	}
	proxied := m.Board.AllBackendIDs()
	for _, b := range backends {
		// The pooler forgets a backend whose client has left, but the backend first finishes its statement.
		mayBePooled := slices.Contains(pool, b.ID) || m.Instances.Pooler != nil && b.IsActive
		if !slices.Contains(proxied[faults.Postgres], b.ID) && !mayBePooled {
			list = append(list, fmt.Sprintf("a connection to %s by %q", m.Instances.Database.Noun, b.ClientName))
		}
	}
	atBroker, err := m.Broker.UnproxiedConnections(ctx, proxied[faults.Broker])
	if err != nil && !errors.Is(err, server.ErrUnknown) {
		return nil, err
	}
	return append(list, atBroker...), nil
}
