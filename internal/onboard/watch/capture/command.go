package capture

import (
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// ShareServers gives a test command a network in which each database and each broker is the service's, because tests fill and
// empty them. All other connections lead where they would without it. The network lasts until [Proxy.Close].
func (p *Proxy) ShareServers(ctx context.Context, self isolate.SelfCommand, command *proc.Spec) (err error) {
	if p.network == nil {
		p.network, err = isolate.Open(ctx, isolate.Options{SelfCommand: self, Guard: command.Guard, Routes: isolate.Routes{DialAll: p.dialForCommand}})
	}
	if err == nil {
		command.Launch = p.network.Launch
	}
	return err
}

func (p *Proxy) dialForCommand(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if !a.IsToStore() {
		return p.dialOnHost(ctx, a)
	}
	s, _, err := p.awaitStart(ctx)
	if err != nil {
		return nil, err
	}
	return s.DialLike(ctx, a)
}

// dialOnHost takes a command's first requests for the service's if nothing listens at their port, which the folder may not show.
func (p *Proxy) dialOnHost(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", a.Addr())
	isMissed := errors.Is(err, syscall.ECONNREFUSED) && a.Host == "localhost" && a.Protocol == isolate.ProtocolHTTP
	if !isMissed || p.usedPort.Load() != 0 {
		return conn, err
	}
	p.ListenIfFree(a.Port)
	return dialer.DialContext(ctx, "tcp", a.Addr())
}
