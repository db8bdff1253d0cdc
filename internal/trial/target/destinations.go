package target

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/payload"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// Destination is an entry under the manifest's key destinations, with its server.
type Destination struct {
	Server      faults.Server
	EventReader *manifest.EventReader
	// Stream is that of the current trial, or nil.
	Stream broker.Stream

	// Callers are the keys of the consumers that owe it calls.
	Callers []string

	getsEvents bool
	usualAddr  string
	// target has this destination as its broker.
	target  targets.Target
	running broker.Broker
}

// Kind returns the kind of the destination.
func (d *Destination) Kind() brokers.Kind { return d.running.Descriptor().Kind }

// startDestinations sets the field Destinations.
func (l *Launcher) startDestinations(ctx context.Context) error {
	l.Destinations = nil
	for _, name := range manifest.DestinationNames(l.Target.Manifest) {
		d, err := l.startDestination(ctx, l.Target, name)
		if err != nil {
			return err
		}
		l.Destinations = append(l.Destinations, d)
	}
	return nil
}

func (l *Launcher) startDestination(ctx context.Context, t targets.Target, name string) (*Destination, error) {
	alone := manifest.AtDestination(t, name)
	reader, err := payload.NewEventReader(ctx, alone.EventWithAbsolutePaths())
	if err != nil {
		return nil, &TargetError{Stage: StageManifest, What: fmt.Sprintf("%s: %v", faults.DestinationNamed(name), err)}
	}
	running, err := l.Stack.UseDestination(ctx, name, brokers.Kind(alone.Broker.Kind))
	return &Destination{
		Server: faults.DestinationNamed(name), EventReader: reader, target: alone, running: running,
		Callers: manifest.CallersOf(t.Manifest, name), getsEvents: manifest.GetsEvents(t.Manifest, name), usualAddr: t.Destinations[name].Address,
	}, err
}

// For returns a launcher for a target that has the same processes and servers, and owes its destinations something else.
func (l *Launcher) For(t targets.Target) *Launcher {
	other := *l
	other.Target, other.Destinations = t, nil
	for _, d := range l.Destinations {
		own, name := *d, d.Server.DestinationName()
		own.Callers, own.getsEvents = manifest.CallersOf(t.Manifest, name), manifest.GetsEvents(t.Manifest, name)
		other.Destinations = append(other.Destinations, &own)
	}
	return &other
}

// TestedDestinations returns the further destinations at which events are due.
func (l *Launcher) TestedDestinations() []*Destination {
	return slices.DeleteFunc(slices.Clone(l.Destinations), func(d *Destination) bool { return !d.getsEvents })
}

// LeadsToStub reports whether the link leads to a further destination to which its process owes nothing.
func (l *Launcher) LeadsToStub(link faults.Link) bool {
	return link.Server.DestinationName() != "" && !slices.ContainsFunc(l.Destinations, func(d *Destination) bool {
		owesEvents := d.getsEvents && !link.Is(faults.Consumer)
		return d.Server == link.Server && (owesEvents || slices.Contains(d.Callers, link.Role))
	})
}

// CreateDestinationStreams gives each further destination a new stream. The caller must drop them, even after an error.
func (l *Launcher) CreateDestinationStreams(ctx context.Context) error {
	for _, d := range l.Destinations {
		stream, err := d.running.NewStream(ctx, BrokerLayout(d.target))
		if err != nil {
			return fmt.Errorf("make the stream of %s: %w", d.Server, err)
		}
		d.Stream = stream
	}
	return nil
}

// DropDestinationStreams drops what [Launcher.CreateDestinationStreams] has created.
func (l *Launcher) DropDestinationStreams(ctx context.Context) (err error) {
	for _, d := range l.Destinations {
		if d.Stream != nil {
			err, d.Stream = errors.Join(err, d.Stream.Drop(ctx)), nil
		}
	}
	return err
}

// leadToDestinations creates the instance's proxies to the further destinations, and adds them to its addresses.
func (l *Launcher) leadToDestinations(board *wire.Board, in *Instance) error {
	in.Addresses.Destinations = map[string]manifest.DestinationAddress{}
	for _, d := range l.Destinations {
		addr, err := d.addProxy(board, in)
		if err != nil {
			return fmt.Errorf("make the proxy of %s to %s: %w", in.ID, d.Server, err)
		}
		host, port, _ := net.SplitHostPort(addr)
		a := d.Stream.Address(addr)
		in.Addresses.Destinations[d.Server.DestinationName()] = manifest.DestinationAddress{
			URL: a.URL, Addr: addr, Host: host, Port: port, User: a.User, Password: a.Password, Topic: d.Stream.Topic(),
		}
	}
	return nil
}

// addProxy returns the address at which the instance reaches the destination. The board is nil if the instance needs no proxy.
func (d *Destination) addProxy(board *wire.Board, in *Instance) (string, error) {
	link, upstream, protocol := in.ID.To(d.Server), d.running.Addr(), brokerCodec(d.running, d.target)
	switch {
	case in.ID.Is(faults.Consumer) && !brokers.Of(d.Kind()).IsFinal: // nothing would follow its messages through a second broker
		return nowhere, nil
	case board == nil:
		return upstream, nil
	case in.isolation != nil:
		return in.isolation.addDestination(board, link, d)
	case in.container != nil:
		return board.LinkAt(link, net.JoinHostPort(in.container.network.GatewayIP, "0"), upstream, protocol)
	case d.target.HasSharedURL():
		return in.group.addLine(in, d.Server, in.ID.Is(PublisherRole(d.target)), upstream, protocol)
	}
	return board.Link(link, upstream, protocol)
}

// addDestination returns the address of the new proxy in the namespace.
func (s *isolation) addDestination(board *wire.Board, link faults.Link, d *Destination) (string, error) {
	addr := isolate.DestinationAddr(len(s.destinations))
	entrance, err := board.NewEntrance(link, addr, d.running.Addr(), brokerCodec(d.running, d.target))
	replaceLogin := d.login(addr)
	s.furtherEntrances[d.Server] = entrance
	s.destinations = append(s.destinations, isolate.Destination{
		Name: string(d.Server), Protocol: isolate.Protocol(d.Kind()), UsualAddr: d.usualAddr,
		HandOver: func(client net.Conn, firstBytes []byte) {
			s.noteForkedClient(client)
			entrance.Admit(client, firstBytes, replaceLogin)
		},
	})
	return addr, err
}
