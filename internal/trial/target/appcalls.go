package target

import (
	"context"
	"fmt"
	"net"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// leadToApp lets a consumer call the app, and puts the app's address among those of the instance. The calls pass no proxy,
// so they fail only while the app itself is down.
func (l *Launcher) leadToApp(in *Instance) (err error) {
	g := in.group
	if !in.ID.Is(faults.Consumer) || len(l.Target.App.SQL) > 0 {
		return nil
	}
	addr := isolate.AppAddr
	switch {
	case in.isolation != nil:
		in.isolation.dialApp = g.dialApp
	case !manifest.UsesAppAddress(l.Target.Process(in.ID.Role)):
		return nil
	case in.container != nil:
		addr, err = in.container.forwarders.add(net.JoinHostPort(in.container.network.GatewayIP, "0"), g.dialApp)
	default:
		addr, err = g.appForwarders.add(loopbackAddress(0), g.dialApp)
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
