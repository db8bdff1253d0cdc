package target

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// leadToApp lets a consumer call the app, and puts the app's address among those of the instance. The calls pass no proxy,
// so they fail only while the app itself is down.
func (l *Launcher) leadToApp(in *Instance) (err error) {
	g := in.group
	if in.ID.Is(faults.App) && in.isolation != nil && g != nil {
		in.isolation.dialApp = in.dial // it may call itself at the port of its clients
	}
	if !in.ID.Is(faults.Consumer) || len(l.Target.App.SQL) > 0 {
		return nil
	}
	addr, dial := isolate.AppAddr, func(ctx context.Context) (net.Conn, error) {
		conn, err := g.dialApp(ctx)
		if err != nil {
			return nil, err
		}
		return &appCallConn{Conn: conn, group: g, program: faults.Role(in.ID.Role)}, nil
	}
	switch {
	case in.isolation != nil:
		in.isolation.dialApp = dial
	case !manifest.UsesAppAddress(l.Target.Process(in.ID.Role)):
		return nil
	case in.container != nil:
		addr, err = in.container.forwarders.add(net.JoinHostPort(in.container.network.GatewayIP, "0"), dial)
	default:
		addr, err = g.appForwarders.add(loopbackAddress(0), dial)
	}
	if err != nil {
		return fmt.Errorf("lead %s to the app: %w", in.ID, err)
	}
	host, port, _ := net.SplitHostPort(addr)
	in.Addresses.App = manifest.AppAddress{URL: "http://" + addr, Addr: addr, Host: host, Port: port}
	return nil
}

// dialApp connects to an app that takes connections, as a load balancer does. A trial starts all roles at once, so a call waits
// for the app's first start. A deployment would have started the app earlier.
func (g *Group) dialApp(ctx context.Context) (conn net.Conn, err error) {
	apps := g.WithRole(faults.App)
	for !apps[0].hasFinishedFirstStart.Load() {
		if err := wait.Sleep(ctx, minProbeInterval); err != nil {
			return nil, err
		}
	}
	for _, app := range apps {
		if conn, err = app.dial(ctx); err == nil {
			break
		}
	}
	return conn, err
}

// appCallConn records when a consumer waits for the app, so that the app's commits of that time count as the consumer's effects.
type appCallConn struct {
	net.Conn
	group   *Group
	program faults.Role

	mu        sync.Mutex
	isWaiting bool
	// callID is 0 during a lookup.
	callID int64
}

func (c *appCallConn) Write(p []byte) (int, error) {
	c.mu.Lock()
	if !c.isWaiting && len(p) > 0 {
		c.isWaiting = true
		if !bytes.HasPrefix(p, []byte("GET ")) && !bytes.HasPrefix(p, []byte("HEAD ")) {
			if delay := c.group.BeforeAppCall.Load(); delay != nil {
				(*delay)()
			}
			c.callID = c.group.appCallCount.Add(1)
			c.record(false)
		}
	}
	c.mu.Unlock()
	return c.Conn.Write(p)
}

// Read takes the end of the app's process for an answer too.
func (c *appCallConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.callID != 0 && !errors.Is(err, net.ErrClosed) {
		c.record(true)
	}
	c.isWaiting, c.callID = false, 0
	return n, err
}

func (c *appCallConn) record(isAnswer bool) {
	c.group.RecordEvent(history.Event{Kind: history.KindAppCall, AppCall: &history.AppCall{Program: c.program, ID: c.callID, IsAnswer: isAnswer}})
}

func (c *appCallConn) CloseWrite() error {
	if conn, canCloseHalf := c.Conn.(halfCloser); canCloseHalf {
		return conn.CloseWrite()
	}
	return c.Close()
}
