// Package rabbitbroker gives a job RabbitMQ: its server, a child process, or one
// given by URL; a virtual host for each trial; and the ledger of what was
// published to that, which RabbitMQ itself does not keep.
//
// A queue forgets a message when it is acknowledged, so the ledger is written
// along: RabbitMQ's firehose hands a copy of every publish to a queue of ours,
// from where it comes into our memory at once. See [Stream.Log] for what that
// proves.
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

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/server"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// defaultPort and managementPort are those of a server by default.
	defaultPort    = 5672
	managementPort = 15672
	// managementKey is the parameter of a URL that says where the management API is.
	managementKey = "management"
)

// RabbitMQ is the job's broker, a RabbitMQ server with its management plugin.
type RabbitMQ struct {
	broker.Base
	address *url.URL // with credentials, without a virtual host
	api     *api
	// trace has an own server trace these virtual hosts from the first moment of its next start.
	trace func(ctx context.Context, vhosts []string) error

	// The work in the background: it ends with the context, and Close waits for it.
	work    sync.WaitGroup
	ctx     context.Context
	endWork context.CancelFunc

	mu     sync.Mutex
	vhosts map[string]*vhost // that are there, the spare one too
	spare  *making           // the one made ahead; nil when there is none
	closed bool
}

// Start starts a server, or connects to the one given. The context bounds the
// start only; the caller closes what is returned. The error is a
// [server.MissingError] where this machine has no RabbitMQ.
//
// A URL is amqp://user:password@host:port. The user needs the tag administrator,
// and the server its management plugin, at http://host:15672 or where the
// parameter management of the URL says:
//
//	amqp://user:password@host:5672/?management=http://other:15672
func Start(ctx context.Context, o server.Options) (*RabbitMQ, error) {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	r := &RabbitMQ{Base: broker.NewBase(brokers.RabbitMQ, o), vhosts: map[string]*vhost{}}
	r.ctx, r.endWork = context.WithCancel(context.WithoutCancel(ctx))
	var err error
	switch {
	case o.URL != "":
		err = r.find(o.URL)
	case o.Engine != nil:
		err = r.contain(ctx, o)
	default:
		err = r.startChild(ctx, o, portsOf)
	}
	if err != nil {
		r.endWork()
		return nil, err
	}
	if r.ServerVersion, err = r.api.version(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("ask the broker at %s for its version: %w", r.Addr(), err), r.Close())
	}
	r.prepare()
	return r, nil
}

// setAddresses records where the server and its management API listen.
func (r *RabbitMQ) setAddresses(addr string, management *url.URL, user *url.Userinfo) {
	r.ServerAddr, r.address = addr, &url.URL{Scheme: "amqp", User: user, Host: addr}
	r.api = newAPI(management, user)
}

// setManagedAddresses is setAddresses for a server that the harness starts.
func (r *RabbitMQ) setManagedAddresses(addr, management, password string) {
	r.setAddresses(addr, &url.URL{Scheme: "http", Host: management}, url.UserPassword(server.User, password))
}

// find reads the URL of a server given.
func (r *RabbitMQ) find(text string) error {
	wrong := func(what string) error {
		shown, _, _ := strings.Cut(text, "?") // there may be a password behind it
		return fmt.Errorf("read the broker's URL %s: %s: write it as amqp://user:password@host:port/?%s=http://host:%d",
			server.RedactURL(shown), what, managementKey, managementPort)
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return wrong("it is none") // not the error, which quotes it
	}
	if u.User == nil {
		u.User = url.UserPassword("guest", "guest") // the defaults of the AMQP URI
	}
	management := &url.URL{Scheme: "http", Host: net.JoinHostPort(u.Hostname(), strconv.Itoa(managementPort))}
	if where := u.Query().Get(managementKey); where != "" {
		if management, err = url.Parse(where); err != nil || management.Host == "" {
			return wrong("the address of the management API is none")
		}
		if management.User != nil {
			return wrong("the management API is asked with the broker's own credentials")
		}
	}
	r.setAddresses(net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), strconv.Itoa(defaultPort))), management, u.User)
	return nil
}

// Codec implements [broker.Broker].
func (r *RabbitMQ) Codec() func() frame.Conversation {
	return func() frame.Conversation { return amqpwire.New() }
}

// URL is how to connect to the server itself, to its default virtual host.
func (r *RabbitMQ) URL() string { return r.address.String() }

// Kill sends SIGKILL to an own server and returns when it is dead and everything
// that it had sent of the ledgers is read. The error wraps server.ErrNotOurs for
// a server given by URL.
func (r *RabbitMQ) Kill() error {
	if err := r.Life.Kill(); err != nil {
		return err
	}
	for _, v := range r.living() {
		v.observer.bereft()
	}
	return nil
}

// Restart starts an own server again on its ports and data, killing it first if
// it runs, and returns when it takes connections and the ledgers go on. From its
// first moment it traces what is published.
func (r *RabbitMQ) Restart(ctx context.Context) error {
	if err := r.Kill(); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	living := r.living()
	names := make([]string, len(living))
	for i, v := range living {
		names[i] = v.name
	}
	if err := errors.Join(r.trace(ctx, names), r.Life.Restart(ctx)); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	for _, v := range living {
		if !v.used.Load() {
			continue // it may not be there yet; who takes it connects again
		}
		if err := v.observer.ensure(ctx); err != nil {
			return fmt.Errorf("restart: %w", err)
		}
	}
	return nil
}

func (r *RabbitMQ) living() []*vhost {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.vhosts))
}

// closePatience bounds what is done on a server given by URL at the end.
const closePatience = 10 * time.Second

// Close ends an own server, whose data goes with the stack. On a server given by
// URL it removes the virtual host that was made ahead.
func (r *RabbitMQ) Close() error {
	r.mu.Lock()
	r.closed = true
	spare := r.spare
	r.spare = nil
	r.mu.Unlock()
	r.endWork()
	r.work.Wait()
	defer r.api.close()
	err := r.End()
	if !r.Own() && spare != nil && spare.vhost != nil {
		ctx, cancel := context.WithTimeout(context.Background(), closePatience)
		defer cancel()
		err = spare.vhost.drop(ctx)
	}
	for _, v := range r.living() {
		v.observer.close()
	}
	return err
}
