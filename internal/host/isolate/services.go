package isolate

import (
	"context"
	"net"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/backlog"
)

// tryService takes the connection if it is meant for a side service, and reports whether it was.
func (r *router) tryService(a Attempt, client stream, firstBytes []byte, task *backlog.Task) bool {
	i := slices.IndexFunc(r.routes().Services, func(s Service) bool { return slices.Contains(s.Hosts, a.Host) })
	if i < 0 {
		i = slices.IndexFunc(r.routes().Services, func(s Service) bool { return s.replaces(a.Port) })
	}
	if i < 0 {
		return false
	}
	switch service := r.routes().Services[i]; {
	case service.ProxyAddr == "", !service.replaces(a.Port):
		task.End()
		r.forwardToService(a, client, firstBytes, service)
	case service.ProxyAddr == BrokerAddr:
		a.Protocol, a.LedTo = r.routes().Broker, LedToBroker
		r.record(a)
		r.routes().HandOver(a, client, firstBytes, nil)
	default:
		r.handOver(a, client, firstBytes, r.routes().Destinations[portOf(service.ProxyAddr)-portOf(DestinationAddr(0))])
	}
	return true
}

func (s Service) replaces(port int) bool {
	return slices.Contains(s.Ports, port) || portOf(s.Addr) == port
}

func (s Service) dial(ctx context.Context, dialedPort int) (net.Conn, error) {
	switch {
	case s.Dial == nil:
		return new(net.Dialer).DialContext(ctx, "tcp", s.Addr)
	case s.replaces(dialedPort):
		return s.Dial(ctx, 0)
	}
	return s.Dial(ctx, dialedPort)
}

// forwardToService records the protocol only for an HTTP request that writes. A service that gets only lookups, or a stream that
// begins with a GET, is owed nothing.
func (r *router) forwardToService(a Attempt, client stream, firstBytes []byte, service Service) {
	a.Protocol, a.LedTo = ProtocolUnknown, service.Name
	r.record(a)
	a.Protocol = ProtocolHTTP
	r.forward(&writeSpotter{stream: client, onWrite: func() { r.record(a) }}, firstBytes, func(ctx context.Context) (net.Conn, error) {
		return service.dial(ctx, a.Port)
	})
}

var writeRequestPattern = regexp.MustCompile(`^(POST|PUT|PATCH|DELETE) \S+ HTTP/1\.`)

// writeSpotter looks at a client's bytes as they pass. It cannot wait for them, because the service may speak first.
type writeSpotter struct {
	stream
	onWrite func()
}

func (s *writeSpotter) Read(p []byte) (int, error) {
	n, err := s.stream.Read(p)
	if writeRequestPattern.Match(p[:n]) {
		if protocol, _ := sniffHTTP(p[:n]); protocol == ProtocolHTTP {
			s.onWrite()
		}
	}
	return n, err
}
