package trial

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"syscall"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/pgwire"
)

// link makes the proxies of an instance: on loopback, or for a container at this
// machine's end of its network. It returns where they listen.
func (j *Job) link(board *wire.Board, id faults.Instance, in *box) (postgres, broker string, err error) {
	make := func(server faults.Server, upstream string, protocol wire.Protocol) (string, error) {
		link := faults.Link{Instance: id, Server: server}
		if in == nil {
			return board.Link(link, upstream, protocol)
		}
		return in.link(board, link, j.knownPort(server), upstream, protocol)
	}
	if postgres, err = make(faults.Postgres, j.Stack.Postgres.Addr(), func() frame.Conversation { return pgwire.New() }); err != nil {
		return "", "", fmt.Errorf("make the proxy of %s to Postgres: %w", id, err)
	}
	if broker, err = make(faults.Broker, j.Stack.Broker.Addr(), j.codec()); err != nil {
		return "", "", fmt.Errorf("make the proxy of %s to the broker: %w", id, err)
	}
	return postgres, broker, nil
}

// knownPort is where programs expect such a server.
func (j *Job) knownPort(server faults.Server) string {
	if server == faults.Postgres {
		return "5432"
	}
	return map[string]string{"nats": "4222", "rabbitmq": "5672", "kafka": "9092", "sqs": "9324"}[j.Target.Broker.Kind]
}

// link makes one proxy in the container's network, where the server is known by its
// port, so that the names that the manifest has for it lead there. Where a program of
// this machine listens on that port for all networks, any port will do if no name has
// to lead to it.
func (b *box) link(board *wire.Board, link faults.Link, port, upstream string, protocol wire.Protocol) (string, error) {
	server := manifest.HostPostgres
	if link.Server == faults.Broker {
		server = manifest.HostBroker
	}
	named := func(names map[string]string) (list []string) {
		for _, name := range slices.Sorted(maps.Keys(names)) {
			if names[name] == server {
				list = append(list, name)
			}
		}
		return list
	}
	addr, err := board.LinkAt(link, net.JoinHostPort(b.network.Gateway, port), upstream, protocol)
	switch {
	case err == nil:
		for _, name := range append(named(b.role.Hosts), named(b.role.Aliases)...) {
			b.known[name] = b.network.Gateway
		}
		return addr, nil
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "", fmt.Errorf("the networks of the container engine do not end on this machine, as those of Docker Desktop and of engines elsewhere: "+
			"a role in a container needs an engine on the same Linux machine as outboxtest: %w", err)
	case !errors.Is(err, syscall.EADDRINUSE):
		return "", err
	}
	if names := named(b.role.Hosts); len(names) > 0 {
		return "", fmt.Errorf("%s.hosts has %s lead to port %s, where another program of this machine listens for all networks (ss -ltnp shows it): "+
			"stop it, or leave the name out and hand over the address by env: %w", link.Role, names[0], port, err)
	}
	return board.LinkAt(link, net.JoinHostPort(b.network.Gateway, "0"), upstream, protocol)
}
