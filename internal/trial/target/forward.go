package target

import (
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"syscall"
)

// forwardToService makes a side service reachable from the container, and returns its address there. The container
// can also use the service's name with a port that the service replaces. If another program of this machine has such a
// port on all networks, the name stays unknown, so that it cannot lead to that program.
func (c *container) forwardToService(s *sideService) (string, error) {
	dial := func(ctx context.Context) (net.Conn, error) { return (&net.Dialer{}).DialContext(ctx, "tcp", s.addr) }
	var addrs []string
	for _, port := range s.config.Replaces {
		addr, err := c.forwarders.add(net.JoinHostPort(c.network.GatewayIP, strconv.Itoa(port)), dial)
		if err == nil {
			addrs = append(addrs, addr)
		} else if !errors.Is(err, syscall.EADDRINUSE) && !errors.Is(err, syscall.EACCES) {
			return "", err
		}
	}
	if len(addrs) == 0 || len(addrs) < len(s.config.Replaces) {
		return c.forwarders.add(net.JoinHostPort(c.network.GatewayIP, "0"), dial)
	}
	for _, name := range []string{s.name, s.config.ComposeName} {
		if name != "" {
			c.ipByHostName[name] = c.network.GatewayIP
		}
	}
	return addrs[0], nil
}

// forwarders passes TCP connections on, unread and unchanged. The zero value is ready to use. Its methods must not be
// called concurrently.
type forwarders struct {
	stops      []context.CancelFunc
	goroutines sync.WaitGroup
}

// add listens on addr, joins each connection to one that dial makes, and returns the listener's address.
func (f *forwarders) add(addr string, dial func(context.Context) (net.Conn, error)) (string, error) {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithCancel(context.Background())
	f.stops = append(f.stops, func() {
		cancel()
		_ = listener.Close() // it is closed only here
	})
	f.goroutines.Go(func() {
		for {
			client, err := listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			} else if err == nil {
				f.goroutines.Go(func() { forward(ctx, client, dial) })
			}
		}
	})
	return listener.Addr().String(), nil
}

// close closes all listeners and connections.
func (f *forwarders) close() {
	for _, stop := range f.stops {
		stop()
	}
	f.stops = nil
	f.goroutines.Wait()
}

type halfCloser interface{ CloseWrite() error }

// forward copies both directions until both have ended. A client that has only finished writing still gets its reply.
func forward(ctx context.Context, client net.Conn, dial func(context.Context) (net.Conn, error)) {
	server, err := dial(ctx)
	if err != nil {
		_ = client.Close()
		return
	}
	closeBoth := func() { _, _ = client.Close(), server.Close() }
	defer closeBoth()
	defer context.AfterFunc(ctx, closeBoth)()
	copyAll := func(to, from net.Conn) {
		_, err := io.Copy(to, from)
		if tcp, ok := to.(halfCloser); !ok || err != nil || tcp.CloseWrite() != nil {
			closeBoth()
		}
	}
	var replies sync.WaitGroup
	replies.Go(func() { copyAll(client, server) })
	copyAll(server, client)
	replies.Wait()
}
