package capture

import (
	"context"
	"errors"
	"net"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// databaseDialer is a [Service] whose database a test command can share.
type databaseDialer interface {
	DialDatabase(context.Context) (net.Conn, error)
}

// ShareDatabase gives a test command a network in which each database is the service's, because tests fill and empty tables.
// All other connections lead where they would without it. The network lasts until [Proxy.Close].
func (p *Proxy) ShareDatabase(ctx context.Context, self isolate.SelfCommand, command *proc.Spec) (err error) {
	if p.network == nil {
		p.network, err = isolate.Open(ctx, isolate.Options{SelfCommand: self, Guard: command.Guard, Routes: isolate.Routes{DialAll: p.dialForCommand}})
	}
	if err == nil {
		command.Launch = p.network.Launch
	}
	return err
}

func (p *Proxy) dialForCommand(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if a.Protocol != isolate.ProtocolPostgres && a.Protocol != isolate.ProtocolMySQL {
		return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(a.Host, strconv.Itoa(a.Port)))
	}
	s, _, err := p.awaitStart(ctx)
	if err != nil {
		return nil, err
	}
	if db, isShared := s.Service.(databaseDialer); isShared {
		return db.DialDatabase(ctx)
	}
	return nil, errors.New("the service has no database to share")
}
