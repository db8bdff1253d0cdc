package target

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"syscall"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/receiver"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// addProxies creates the instance's proxies and returns their addresses. For a local process, the proxies listen
// on the loopback address. For a container, they listen on this machine's address in the container's network.
// Those of an isolated instance exist only in its namespace.
func (l *Launcher) addProxies(board *wire.Board, in *Instance, database string) (databaseAddr, brokerAddr string, err error) {
	in.isolation = newIsolation(l, in)
	add := func(server faults.Server, usualPort, upstream string, protocol wire.Protocol) (string, error) {
		if server == faults.Broker && in.ID.Is(faults.Consumer) && l.Target.CallsConsumer() {
			return in.group.addReceiver(in)
		}
		if in.isolation != nil {
			return in.isolation.addProxy(board, in.ID.To(server), upstream, protocol)
		}
		if in.container == nil && server == faults.Broker && l.Target.HasSharedURL() && in.group != nil {
			return in.group.addLine(in, server, in.ID.Is(PublisherRole(l.Target)), upstream, protocol)
		}
		if in.container == nil {
			return board.Link(in.ID.To(server), upstream, protocol)
		}
		return in.container.addProxy(board, in.ID.To(server), usualPort, upstream, protocol)
	}
	d, upstream := l.Stack.Database.Descriptor(), l.Stack.Database.Addr()
	if in.IsPooled {
		upstream = in.group.Pooler.Addr()
	}
	if databaseAddr, err = add(faults.Postgres, d.DefaultPort, upstream, func() frame.Conversation { return l.Engine().NewCodec(database) }); err != nil {
		return "", "", fmt.Errorf("make the proxy of %s to %s: %w", in.ID, d.Noun, err)
	}
	if l.Stack.Broker.Descriptor().IsAbsent {
		return databaseAddr, "", nil
	}
	if brokerAddr, err = add(faults.Broker, brokers.Of(l.Target.Broker.Kind).DefaultPort, l.Stack.Broker.Addr(), brokerCodec(l.Stack.Broker, l.Target)); err != nil {
		return "", "", fmt.Errorf("make the proxy of %s to the %s: %w", in.ID, l.Stack.Broker.Descriptor().Noun, err)
	}
	return databaseAddr, brokerAddr, nil
}

// addLine creates a proxy to the destination that gets its connections from the switchboard, and returns its address.
func (g *Group) addLine(in *Instance, server faults.Server, isPublisher bool, upstream string, protocol wire.Protocol) (string, error) {
	addr, err := g.switchboard.Addr(in.ID.To(server))
	if err != nil {
		return "", err
	}
	entrance, err := g.Board.NewEntrance(in.ID.To(server), addr, upstream, protocol)
	g.lines = append(g.lines, switchboardLine{
		Instance: in.ID, Server: server, IsPublisher: isPublisher, Admit: func(client *net.TCPConn) { entrance.Admit(client, nil, nil) },
		Process: in.newestLocalProcess,
	})
	return addr, err
}

// nowhere is an address that refuses every connection.
const nowhere = "127.0.0.1:0"

// addReceiver creates the link on which the destination calls a consumer. The consumer itself has nothing to dial, so its
// address is one that refuses every connection.
func (g *Group) addReceiver(in *Instance) (string, error) {
	link, err := g.Board.NewEntrance(in.ID.To(faults.Broker), nowhere, "", g.receivers.NewCodec)
	g.receivers.Replicas = append(g.receivers.Replicas, receiver.Replica{Link: link, Dial: in.dial, IsReady: func() bool {
		s := in.Status()
		return s.IsRunning && s.IsStartupOver
	}})
	return nowhere, err
}

// sharedURL returns the destination's URL that is the same for all instances, or "" if the target gets none.
func (l *Launcher) sharedURL(g *Group, stream broker.Stream) (string, error) {
	switch {
	case !l.Target.HasSharedURL():
		return "", nil
	case l.Target.Isolate:
		return stream.Address(isolate.BrokerAddr).URL, nil
	}
	addr, err := g.switchboard.SharedAddr()
	return stream.Address(addr).URL, err
}

// connectDestination leads the switchboard's connections, and the stream's calls of a consumer, to the group's instances.
func (g *Group) connectDestination(stream broker.Stream) {
	g.Board.WatchBacklog(&g.switchboard.backlog)
	g.switchboard.Connect(g.lines, func(why string, hasHungUp bool) {
		if !hasHungUp || !g.HasFaults.Load() { // a fault may end a process at any moment
			g.RecordEvent(properties.Event{Kind: properties.KindProblem, Problem: why})
		}
	})
	if caller, ok := stream.(broker.ConsumerCaller); ok && len(g.receivers.Replicas) > 0 {
		caller.CallConsumerWith(g.receivers.Call)
	}
}

// addProxy creates one proxy on the container's network. The proxy listens on the server's default port, such as
// 5432, so that the container can reach the proxy by a host name alone. A local program may already listen on that
// port on all interfaces. The proxy then takes any free port, or addProxy fails if the manifest's hosts key needs
// the default port.
func (c *container) addProxy(board *wire.Board, name faults.Link, port, upstream string, protocol wire.Protocol) (string, error) {
	server := manifest.HostPostgres
	if name.Server == faults.Broker {
		server = manifest.HostBroker
	}
	namesOfServer := func(names map[string]string) (list []string) {
		for _, host := range slices.Sorted(maps.Keys(names)) {
			if names[host] == server {
				list = append(list, host)
			}
		}
		return list
	}
	addr, err := board.LinkAt(name, net.JoinHostPort(c.network.GatewayIP, port), upstream, protocol)
	switch {
	case err == nil:
		for _, host := range append(namesOfServer(c.config.Hosts), namesOfServer(c.config.Aliases)...) {
			c.ipByHostName[host] = c.network.GatewayIP
		}
		return addr, nil
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return "", fmt.Errorf("the networks of the container engine do not end on this machine, as those of Docker Desktop and of engines elsewhere: "+
			"write unpack: true and isolate: true, or use an engine on the same Linux machine as outboxtest: %w", err)
	case !errors.Is(err, syscall.EADDRINUSE):
		return "", err
	}
	if names := namesOfServer(c.config.Hosts); len(names) > 0 {
		return "", fmt.Errorf("%s.hosts has %s lead to port %s, where another program of this machine listens for all networks (ss -ltnp shows it): "+
			"stop it, or leave the name out and hand over the address by env: %w", name.Role, names[0], port, err)
	}
	return board.LinkAt(name, net.JoinHostPort(c.network.GatewayIP, "0"), upstream, protocol)
}
