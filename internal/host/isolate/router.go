package isolate

import (
	"cmp"
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

// These are the addresses at which an instance's proxies are always found in its namespace. They are not the servers'
// usual ports, which a side service may replace.
const (
	DatabaseAddr = "127.0.0.1:14432"
	BrokerAddr   = "127.0.0.1:14433"
)

// AppAddr always leads to the app, in a namespace that has [Routes.DialApp].
const AppAddr = "127.0.0.1:14434"

// maxAttempts limits the list of a namespace's attempts, for each place that they lead to.
const maxAttempts = 50

// Routes says where the connections of a namespace lead.
type Routes struct {
	// Database is the protocol of the database's proxy.
	Database Protocol
	// Broker is the protocol of the broker's proxy. It is unknown if there is no such proxy.
	Broker       Protocol
	Services     []Service
	Destinations []Destination
	Greetings    Greetings
	// AppPorts is empty unless the program may call the app. Connections to these ports on any host lead there, unless they
	// speak the protocol of one of the proxies. They need DialApp or DialAll.
	AppPorts []int
	// PublicPort is like those, but only on localhost. The owner's clients reach the app there.
	PublicPort int
	// DialApp returns a connection that has the method CloseWrite.
	DialApp func(context.Context) (net.Conn, error)
	// HandOver takes a connection that leads to [LedToDatabase] or [LedToBroker], with the bytes that have been read from
	// it already. It must close the connection in the end, and let the answers follow the server.
	HandOver func(a Attempt, client net.Conn, firstBytes []byte, answers *Answers)
	// DialAll takes the place of HandOver for a program that is not under test. It gets each connection, and none is refused.
	DialAll func(context.Context, Attempt) (net.Conn, error)
	// OfferTLS is nil unless TLS ends here. What is inside then decides where a connection leads.
	OfferTLS func(client *net.TCPConn, host string) TLSClient
	// Supply may be nil. A connection that would be refused waits for it, and it may give that one a route with [Namespace.ChangeRoutes].
	Supply func(context.Context, Attempt)
}

func (r Routes) isAtApp(a Attempt) bool {
	isAddrOfApp := a.Port == portOf(AppAddr) || a.Port == r.PublicPort && a.Host == "localhost"
	return slices.Contains(r.AppPorts, a.Port) || r.DialApp != nil && isAddrOfApp
}

// router leads each connection of a namespace to its place, and remembers the attempts.
type router struct {
	current atomic.Pointer[Routes]
	names   nameServer
	backlog backlog.Tracker
	// findClient takes the two ports of a connection in the namespace.
	findClient func(clientPort, dialedPort int) *proc.Client
	// kindByAddr has an addrKind for each address at which a client has spoken.
	kindByAddr sync.Map
	// ctx ends when the namespace closes, and with it every connection that has not been handed over.
	ctx        context.Context
	goroutines sync.WaitGroup

	mu       sync.Mutex
	attempts []Attempt
	// lastDialedAt has the address of each of the attempts.
	lastDialedAt map[string]time.Time
}

func (r *router) routes() *Routes { return r.current.Load() }

// serve calls handle for each client of a watched listener, until that is closed.
func (r *router) serve(listener net.Listener, handle func(net.Conn, *backlog.Task)) {
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		task := r.backlog.Begin()
		r.goroutines.Go(func() {
			defer task.End()
			handle(client, task)
		})
	}
}

// route ends the task before anything that may last as long as the connection.
func (r *router) route(socket *net.TCPConn, dialed netip.AddrPort, task *backlog.Task) {
	keepOpen := context.AfterFunc(r.ctx, func() { _ = socket.Close() })
	defer keepOpen()
	c := &arrival{Attempt: Attempt{Host: r.names.hostOf(dialed.Addr()), Port: int(dialed.Port())}, socket: socket, client: socket, task: task}
	if r.routes().OfferTLS != nil {
		c.client = r.routes().OfferTLS(socket, c.Host)
	}
	if !r.shakeHandsBeforeGreeting(c) || r.tryAddress(c, nil) {
		return
	}
	var firstBytes []byte
	if protocol, isKnown := r.protocolByAddress(c.Attempt); isKnown {
		c.Protocol = protocol
	} else {
		if !r.routes().mayOnlyCheckPort(c.Attempt) { // a client that never speaks is listed too
			r.record(c.Attempt)
		}
		if r.tryGreeting(c) {
			return
		}
		if c.Protocol, firstBytes = readProtocol(awaitingReader{c.client, task}); len(firstBytes) == 0 {
			r.closeUnused(c.client, c.Attempt)
			return
		}
		r.kindByAddr.Store(c.Addr(), addrKind{})
	}
	if r.trySupply(c, firstBytes) {
		return
	}
	c.LedTo = r.routes().placeOf(c.Attempt)
	r.record(c.Attempt) // first, because the program may exit as soon as it is refused
	r.connect(c, firstBytes, nil)
}

// tryAddress takes the connection if its address is that of a destination or a side service, and reports whether it was.
func (r *router) tryAddress(c *arrival, firstBytes []byte) bool {
	return r.tryDestination(c.Attempt, c.client, firstBytes) || r.tryService(c.Attempt, c.client, firstBytes, c.task)
}

// trySupply is [router.tryAddress] after [Routes.Supply] has had its turn, which may also have replaced the broker.
func (r *router) trySupply(c *arrival, firstBytes []byte) bool {
	routes := r.routes()
	if routes.Supply == nil || routes.placeOf(c.Attempt) != "" {
		return false
	}
	routes.Supply(r.ctx, c.Attempt)
	return r.tryAddress(c, firstBytes)
}

// mayOnlyCheckPort reports whether a client that sends nothing has found out that the app or one of the trial's servers is up.
func (r Routes) mayOnlyCheckPort(a Attempt) bool {
	port := strconv.Itoa(a.Port)
	if r.isAtApp(a) || port == databases.Of(databases.Postgres).DefaultPort {
		return true
	}
	if g, how := r.Greetings.choose(a, false); how != guessed {
		return g.protocol == r.Database || g.protocol == r.Broker
	}
	return r.Broker != ProtocolUnknown && port == brokers.Of(string(r.Broker)).DefaultPort
}

// placeOf returns the value of [Attempt.LedTo].
func (r Routes) placeOf(a Attempt) string {
	switch a.Protocol {
	case ProtocolUnknown:
	case r.Database:
		return LedToDatabase
	case r.Broker:
		return LedToBroker
	}
	if r.isAtApp(a) {
		return LedToApp
	}
	return ""
}

func (r *router) connect(c *arrival, firstBytes []byte, answers *Answers) {
	switch {
	case r.routes().DialAll != nil:
		a := c.Attempt
		a.ClientPort = portOf(c.client.RemoteAddr().String())
		r.forward(c.client, firstBytes, func(ctx context.Context) (net.Conn, error) { return r.routes().DialAll(ctx, a) })
	case c.LedTo == "":
		reset(c.client)
	case c.LedTo == LedToApp:
		c.task.End()
		r.forward(c.client, firstBytes, r.routes().DialApp)
	default:
		r.routes().HandOver(c.Attempt, c.client, firstBytes, answers)
	}
}

// portOf returns 0 if the address has no port.
func portOf(addr string) int {
	_, text, _ := net.SplitHostPort(addr)
	port, _ := strconv.Atoi(text)
	return port
}

// protocolByAddress returns false if only the client's first bytes can tell the protocol.
func (r *router) protocolByAddress(a Attempt) (Protocol, bool) {
	switch a.Port {
	case portOf(DatabaseAddr):
		return r.routes().Database, true
	case portOf(BrokerAddr):
		return r.routes().Broker, true
	}
	if kind, _ := r.kindAt(a); kind.greeting != ProtocolUnknown {
		return kind.greeting, true
	}
	// The proxy gets it before the handshake, which an outage must break.
	if r.routes().OfferTLS != nil && !r.routes().Broker.greets() && r.hasLedToBroker(a) {
		return r.routes().Broker, true
	}
	return r.routes().protocolAtDefaultPort(a)
}

// protocolAtDefaultPort knows the ports that belong to MySQL, NATS and mail alone. Their clients need not be watched.
func (r Routes) protocolAtDefaultPort(a Attempt) (Protocol, bool) {
	g, how := r.Greetings.choose(a, false)
	if r.isAtApp(a) || r.Greetings.namedAt(a) != ProtocolUnknown {
		return ProtocolUnknown, false
	}
	return g.protocol, how == evident && g.defaultPort == strconv.Itoa(a.Port)
}

// awaitingReader keeps the wait for a silent client from counting as work.
type awaitingReader struct {
	client io.Reader
	task   *backlog.Task
}

func (r awaitingReader) Read(p []byte) (int, error) {
	if socket, isBare := r.client.(*net.TCPConn); isBare {
		r.task.Await(socket)
	} else {
		r.task.End() // whoever offers TLS follows a client that speaks first
	}
	return r.client.Read(p)
}

// readProtocol reads until the protocol is clear or the client hangs up.
func readProtocol(client io.Reader) (protocol Protocol, firstBytes []byte) {
	buffer := make([]byte, maxSniffedBytes)
	for isDecided := false; !isDecided && len(firstBytes) < len(buffer); {
		n, err := client.Read(buffer[len(firstBytes):])
		firstBytes = buffer[:len(firstBytes)+n]
		protocol, isDecided = sniff(firstBytes)
		isDecided = isDecided || err != nil
	}
	return protocol, firstBytes
}

// stream is a TCP connection, or one through a Unix socket.
type stream interface {
	net.Conn
	CloseWrite() error
}

// reset ends a connection with RST, which is as close to a refusal as an accepted connection can come.
func reset(client stream) {
	if tcp, ok := client.(interface{ SetLinger(seconds int) error }); ok {
		_ = tcp.SetLinger(0)
	}
	_ = client.Close()
}

// forward copies the bytes between the client and the server that it dials, until both have finished.
func (r *router) forward(client stream, firstBytes []byte, dial func(context.Context) (net.Conn, error)) {
	conn, err := dial(r.ctx)
	if err != nil {
		reset(client)
		return
	}
	service := conn.(stream)
	closeBoth := func() { _, _ = client.Close(), service.Close() }
	defer closeBoth()
	defer context.AfterFunc(r.ctx, closeBoth)()
	if _, err := service.Write(firstBytes); err != nil {
		return
	}
	var copying sync.WaitGroup
	for _, pair := range [][2]stream{{client, service}, {service, client}} {
		copying.Go(func() {
			if _, err := io.Copy(pair[0], pair[1]); cmp.Or(err, pair[0].CloseWrite()) != nil {
				closeBoth()
			}
		})
	}
	copying.Wait()
}

// record adds an attempt to the list. An attempt with a protocol replaces those at the same address without one.
func (r *router) record(a Attempt) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.noteDial(a)
	alike := 0
	for i, earlier := range r.attempts {
		isSameAddr := earlier.Host == a.Host && earlier.Port == a.Port
		hasGotServer := earlier.Protocol == ProtocolUnknown && earlier.LedTo == "" && a.LedTo != ""
		switch hasNewsOfOffer := a.Offered != ProtocolUnknown && earlier.Protocol == ProtocolUnknown && !earlier.HasDeclined; {
		case isSameAddr && (hasNewsOfOffer || hasGotServer):
			r.attempts[i] = a
			return
		case isSameAddr && (earlier == a || a.Protocol == ProtocolUnknown):
			return
		case isSameAddr && earlier.Protocol == ProtocolUnknown:
			r.attempts[i] = a
			return
		case earlier.LedTo == a.LedTo:
			alike++
		}
	}
	if alike < maxAttempts {
		r.attempts = append(r.attempts, a)
	}
}

// noteDial needs the lock.
func (r *router) noteDial(a Attempt) {
	if r.lastDialedAt == nil {
		r.lastDialedAt = map[string]time.Time{}
	}
	if slices.ContainsFunc(r.attempts, func(listed Attempt) bool { return listed.Host == a.Host && listed.Port == a.Port }) {
		r.lastDialedAt[a.Addr()] = time.Now()
	}
}

func (r *router) attemptsSince(begin time.Time) []Attempt {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(withoutPassingTLSFailures(r.attempts), func(a Attempt) bool { return r.lastDialedAt[a.Addr()].Before(begin) })
}

func (r *router) hasLedToBroker(a Attempt) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.attempts, func(earlier Attempt) bool { return earlier.LedTo == LedToBroker && earlier.Addr() == a.Addr() })
}
