package isolate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// KeeperRole is the role for which [SelfCommand] is asked. Package inside plays it, before any main function.
const KeeperRole = "harness/namespace"

// SelfCommand returns the command that starts the harness's own binary in a role.
type SelfCommand func(role string) (argv, env []string)

// Options configures a [Namespace].
type Options struct {
	SelfCommand SelfCommand
	// Guard may be nil, because the keeper also exits by itself when the harness dies.
	Guard *proc.Guard
	// Port is the program's own port, or 0. A connection to it is refused while the program does not listen.
	Port   int
	Routes Routes
	// Image is nil unless the program comes from an image. See [Namespace.Root].
	Image *Image
	// Folders is for a program of this machine.
	Folders Folders
}

// Namespace is the network of one instance. It is safe for concurrent use.
type Namespace struct {
	keeper    *keeper
	port      atomic.Int64
	image     *Image
	router    router
	stop      context.CancelFunc
	listeners []io.Closer
}

// Open creates a namespace, which the caller must close. If this machine cannot isolate, the error says why, and what
// to do.
func Open(ctx context.Context, o Options) (*Namespace, error) {
	k, err := startKeeper(ctx, o)
	if err != nil {
		return nil, err
	}
	n := &Namespace{keeper: k, image: o.Image, router: router{findClient: k.findClient}}
	n.UsePort(o.Port)
	n.router.current.Store(&o.Routes)
	n.router.ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	if err := n.listen(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("listen in a namespace: %w", err), n.Close())
	}
	return n, nil
}

func (n *Namespace) listen(ctx context.Context) error {
	if socket := n.keeper.mysqlSocket; socket != nil {
		if err := n.serve(socket, n.forwardToMySQL); err != nil {
			return err
		}
	}
	config := net.ListenConfig{Control: n.keeper.replaceWithTransparentSocket}
	queries, err := config.ListenPacket(ctx, "udp4", "127.0.0.1:53")
	if err != nil {
		return err
	}
	n.listeners = append(n.listeners, queries)
	n.router.goroutines.Go(func() { n.router.names.serve(queries) })
	for _, host := range n.loopbackHosts() {
		listener, err := config.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(inside.CatchAllPort)))
		if err != nil {
			return err
		}
		if err := n.serve(listener, n.route); err != nil {
			return err
		}
	}
	return nil
}

func (n *Namespace) serve(listener net.Listener, handle func(net.Conn, *backlog.Task)) error {
	listener, err := n.router.backlog.Watch(listener)
	if err != nil {
		return err
	}
	n.listeners = append(n.listeners, listener)
	n.router.goroutines.Go(func() { n.router.serve(listener, handle) })
	return nil
}

// route takes a connection from the listener that gets them all.
func (n *Namespace) route(accepted net.Conn, task *backlog.Task) {
	socket := accepted.(*net.TCPConn)
	if !n.keeper.usesNAT {
		n.router.route(socket, localAddrOf(socket), task)
		return
	}
	dialed := n.keeper.undoNAT(socket)
	own, err := n.keeper.dialOwnListener(n.router.ctx, dialed)
	if err != nil {
		n.router.route(socket, dialed, task)
		return
	}
	task.End()
	n.router.forward(socket, nil, func(context.Context) (net.Conn, error) { return own, nil })
}

func localAddrOf(socket *net.TCPConn) netip.AddrPort {
	local := socket.LocalAddr().(*net.TCPAddr).AddrPort()
	return netip.AddrPortFrom(local.Addr().Unmap(), local.Port())
}

// forwardToMySQL leads a client of the Unix socket to a TCP address in the namespace. The proxies need a TCP socket to inject their faults.
func (n *Namespace) forwardToMySQL(client net.Conn, task *backlog.Task) {
	n.router.forward(client.(stream), nil, func(ctx context.Context) (net.Conn, error) {
		defer task.End()
		return (&net.Dialer{Control: n.keeper.replaceSocket}).DialContext(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(mysqlPort)))
	})
}

// Backlog follows the connections that the namespace has not handed over yet.
func (n *Namespace) Backlog() *backlog.Tracker { return &n.router.backlog }

func (n *Namespace) loopbackHosts() []string {
	if n.keeper.hasIPv6 {
		return []string{"127.0.0.1", "::1"}
	}
	return []string{"127.0.0.1"}
}

// Check returns nil if this machine can isolate a program. Otherwise the error says why not, and what to do.
func Check(ctx context.Context, self SelfCommand) error {
	n, err := Open(ctx, Options{SelfCommand: self})
	if err != nil {
		return err
	}
	return n.Close()
}

// Launch starts a command in the namespace. It fits [proc.Spec.Launch].
func (n *Namespace) Launch(cmd *exec.Cmd) error { return n.keeper.launch(cmd) }

// Dial connects to the program's own port, at whichever loopback address the program listens.
func (n *Namespace) Dial(ctx context.Context) (net.Conn, error) {
	return n.DialPort(ctx, int(n.port.Load()))
}

// UsePort replaces the port of [Namespace.Dial].
func (n *Namespace) UsePort(port int) { n.port.Store(int64(port)) }

// ChangeRoutes holds for the later connections. The function gets a copy, whose slices it may only append to.
func (n *Namespace) ChangeRoutes(change func(*Routes)) {
	n.router.mu.Lock()
	defer n.router.mu.Unlock()
	next := *n.router.routes()
	change(&next)
	n.router.current.Store(&next)
}

// DialPort is like [Namespace.Dial], for any port in the namespace.
func (n *Namespace) DialPort(ctx context.Context, port int) (net.Conn, error) {
	dialer := net.Dialer{Control: n.keeper.replaceSocket}
	var failures []error
	for _, host := range n.loopbackHosts() {
		conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			return conn, nil
		}
		failures = append(failures, err)
	}
	return nil, failures[0]
}

// DialLike connects to the server that a program of the namespace would reach with such an attempt.
func (n *Namespace) DialLike(ctx context.Context, a Attempt) (net.Conn, error) {
	routes, local := n.router.routes(), Attempt{Host: "localhost", Port: a.Port}
	isTaken := routes.greeterAt(local) != ProtocolUnknown || routes.isAtService(local)
	if a.IsToDatabase() {
		a.Port = portOf(DatabaseAddr)
	} else if a.Protocol == routes.Broker && a.Protocol.greets() && !isTaken { // the router cannot see that the harness waits
		a.Port = portOf(BrokerAddr)
	}
	return n.DialPort(ctx, a.Port)
}

// ListeningPorts returns the TCP ports on which the programs in the namespace listen, in ascending order.
func (n *Namespace) ListeningPorts() []int {
	ports := slices.DeleteFunc(n.keeper.listeningPorts(), func(port int) bool { return port == inside.CatchAllPort })
	slices.Sort(ports)
	return slices.Compact(ports)
}

// Attempts returns the distinct connections that were opened so far, in order. It also works after Close.
func (n *Namespace) Attempts() []Attempt { return n.AttemptsSince(time.Time{}) }

// AttemptsSince leaves out the addresses that have only been dialed earlier.
func (n *Namespace) AttemptsSince(begin time.Time) []Attempt { return n.router.attemptsSince(begin) }

// Close ends the keeper and the connections that were not handed over. The caller must end the programs.
func (n *Namespace) Close() error {
	n.stop()
	for _, listener := range n.listeners {
		_ = listener.Close() // a second Close is harmless
	}
	n.router.goroutines.Wait()
	return n.keeper.close()
}
