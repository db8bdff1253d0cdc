package testservers

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/isolate/login"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// DialShared is for a command that uses the service's servers. In PostgreSQL, the name by which the service knows its database is that of
// an empty stand-in, so the trial's is emptied when the command creates that anew.
func (s *Servers) DialShared(ctx context.Context, a isolate.Attempt, service *target.Group) (net.Conn, error) {
	o := s.databases
	socket, err := service.Get(faults.App.Instance(0)).DialLike(ctx, a)
	keeper, hasStandIns := o.server.(database.LoginKeeper)
	if err != nil || a.Protocol != isolate.ProtocolPostgres || !hasStandIns {
		return socket, err
	}
	prepare := func(st statement) error {
		switch {
		case !slices.Contains(service.DatabaseNames(), st.name):
		case st.action == dropsDatabase:
			s.hasDroppedShared.Store(true)
			return keeper.CreateLoginNames(ctx, "", st.name)
		case st.action == createsDatabase && s.hasDroppedShared.Load():
			return o.trial.DropObjects(ctx, o.trial.Name())
		}
		return nil
	}
	return &conn{Conn: socket, server: socket, tap: &tap{}, writer: login.WatchStatements(socket, databases.PostgresDialect, func(sql string) {
		for _, st := range statementsIn(sql, databases.PostgresDialect) {
			_ = prepare(st) // the command then fails with the server's own error
		}
	})}, nil
}

// MayHaveEndedProcess reports whether a process that has exited is to start again, because the command has taken its tables away.
// It first gives the command a moment to create them anew.
func (s *Servers) MayHaveEndedProcess(ctx context.Context) bool {
	const maxRestarts, moment = 100, 300 * time.Millisecond
	return s.hasDroppedShared.Load() && s.restartCount.Add(1) <= maxRestarts && wait.Sleep(ctx, moment) == nil
}
