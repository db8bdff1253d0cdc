// Package rabbitbroker gives a job a RabbitMQ server, a virtual host for each trial, and a log of what was
// published to that virtual host.
//
// RabbitMQ keeps no such log: a queue deletes a message once it is acknowledged. So the harness records its own
// log, the ledger, during the trial. RabbitMQ's tracing feature (the firehose) sends a copy of every publish to a
// queue that belongs to the harness. The harness reads these trace messages into memory at once. [Stream.Log]
// explains which messages the ledger contains.
package rabbitbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// defaultPort and managementPort are RabbitMQ's default ports.
	defaultPort    = 5672
	managementPort = 15672
	// managementURLParameter is the name of the query parameter that gives the address of the management API.
	managementURLParameter = "management"
)

// RabbitMQ is the job's broker, a RabbitMQ server with its management plugin.
type RabbitMQ struct {
	broker.Base
	serverURL *url.URL // with credentials, without a virtual host
	api       *managementAPI
	// enableTracingAfterRestart rewrites a managed server's configuration, so that tracing is on for these virtual hosts as
	// soon as the server restarts.
	enableTracingAfterRestart func(ctx context.Context, vhosts []string) error

	// backgroundWork tracks the goroutines that Close waits for. They stop when backgroundCtx is cancelled.
	backgroundWork       sync.WaitGroup
	backgroundCtx        context.Context
	cancelBackgroundWork context.CancelFunc

	mu          sync.Mutex
	vhostByName map[string]*vhost // all existing virtual hosts, including the spare one
	spareVhost  *pendingVhost     // the virtual host prepared for the next trial, or nil
	isClosed    bool
}

// Start starts a server or connects to an external one. Cancelling the context after Start has returned does not
// stop the server. The caller must close the broker. The error is a [server.MissingError] if this machine has no
// RabbitMQ.
//
// The URL of an external server is amqp://user:password@host:port. The RabbitMQ user must have the tag
// "administrator", and the server must have the management plugin. The harness expects the management API at
// http://host:15672. The query parameter "management" sets another address:
// amqp://user:password@host:5672/?management=http://other:15672
func Start(ctx context.Context, o server.Options) (*RabbitMQ, error) {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	r := &RabbitMQ{Base: broker.NewBase(brokers.RabbitMQ, o), vhostByName: map[string]*vhost{}}
	r.backgroundCtx, r.cancelBackgroundWork = context.WithCancel(context.WithoutCancel(ctx))
	var err error
	switch {
	case o.ExternalURL != "":
		// The rest of Start uses only the management API. An AMQP listener is either plain or TLS, and never both.
		if err = r.useExternalServer(o.ExternalURL); err == nil && server.SpeaksTLS(ctx, r.Addr()) {
			err = server.TLSRequiredError("the broker", r.Addr(), nil)
		}
	case o.Engine != nil:
		err = r.startContainer(ctx, o)
	case o.Pool != nil:
		err = r.joinPool(ctx, o)
	default:
		err = r.startChild(ctx, o, assignPorts)
	}
	if err != nil {
		r.cancelBackgroundWork()
		return nil, err
	}
	if r.ServerVersion, err = r.api.version(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("ask the broker at %s for its version: %w", r.Addr(), err), r.Close())
	}
	r.prepareSpareVhost()
	return r, nil
}

// setAddresses records where the server and its management API listen.
func (r *RabbitMQ) setAddresses(addr string, management *url.URL, user *url.Userinfo) {
	r.ServerAddr, r.serverURL = addr, &url.URL{Scheme: "amqp", User: user, Host: addr}
	r.api = newManagementAPI(management, user)
}

// setManagedAddresses is setAddresses for a server that the harness starts.
func (r *RabbitMQ) setManagedAddresses(addr, management, password string) {
	r.setAddresses(addr, &url.URL{Scheme: "http", Host: management}, url.UserPassword(server.User, password))
}

// useExternalServer parses the URL of an external server and stores its addresses and credentials.
func (r *RabbitMQ) useExternalServer(text string) error {
	invalid := func(what string) error {
		shown, _, _ := strings.Cut(text, "?") // the query may contain a password
		return fmt.Errorf("read the broker's URL %s: %s: write it as amqp://user:password@host:port/?%s=http://host:%d",
			server.RedactURL(shown), what, managementURLParameter, managementPort)
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return invalid("it is not a valid URL") // the parse error would quote the URL
	}
	if u.User == nil {
		u.User = url.UserPassword("guest", "guest") // the defaults of the AMQP URI
	}
	management := &url.URL{Scheme: "http", Host: net.JoinHostPort(u.Hostname(), strconv.Itoa(managementPort))}
	if where := u.Query().Get(managementURLParameter); where != "" {
		if management, err = url.Parse(where); err != nil || management.Host == "" {
			return invalid("the address of the management API is invalid")
		}
		if management.User != nil {
			return invalid("the management API uses the broker's own credentials, so its address must have none")
		}
	}
	r.setAddresses(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), strconv.Itoa(defaultPort))), management, u.User)
	return nil
}

// Codec implements [broker.Broker].
func (r *RabbitMQ) Codec() func() frame.Conversation {
	return func() frame.Conversation { return amqpwire.New() }
}

// URL returns the URL for a direct connection to the server's default virtual host.
func (r *RabbitMQ) URL() string { return r.serverURL.String() }

// Kill sends SIGKILL to a managed server. It waits until the server is dead and the harness has recorded all trace
// messages that the server sent. For an external server the error wraps server.ErrNotManaged.
func (r *RabbitMQ) Kill() error {
	if err := r.Handle.Kill(); err != nil {
		return err
	}
	for _, v := range r.currentVhosts() {
		v.observer.awaitLastTracesAfterKill()
	}
	return nil
}

// Restart kills a managed server if it is running, and starts it on the same ports and data. Message tracing is on
// from the moment the server starts. Restart returns when the server accepts connections and the harness is
// reading the trace messages again.
func (r *RabbitMQ) Restart(ctx context.Context) error {
	if err := r.Kill(); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	vhosts := r.currentVhosts()
	names := make([]string, len(vhosts))
	for i, v := range vhosts {
		names[i] = v.name
	}
	if err := errors.Join(r.enableTracingAfterRestart(ctx, names), r.Handle.Restart(ctx)); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	for _, v := range vhosts {
		if !v.isInUse.Load() {
			continue // the spare virtual host may not exist yet, and takeSpareVhost reconnects its observer
		}
		if err := v.observer.ensureConnected(ctx); err != nil {
			return fmt.Errorf("restart: %w", err)
		}
	}
	return nil
}

func (r *RabbitMQ) currentVhosts() []*vhost {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.vhostByName))
}

// closeTimeout is the timeout for closing a connection. It is also the timeout for the cleanup on an external
// server.
const closeTimeout = 10 * time.Second

// Close stops a managed server, unless other jobs still share it. On an external server it removes the virtual host that was prepared for the next
// trial.
func (r *RabbitMQ) Close() error {
	r.mu.Lock()
	r.isClosed = true
	spare := r.spareVhost
	r.spareVhost = nil
	r.mu.Unlock()
	r.cancelBackgroundWork()
	r.backgroundWork.Wait()
	defer r.api.close()
	err := r.Stop()
	if !r.IsManaged() && spare != nil && spare.vhost != nil {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		err = spare.vhost.drop(ctx)
	}
	for _, v := range r.currentVhosts() {
		v.observer.close()
	}
	return err
}
