package rabbitbroker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"sync"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

const (
	// traceExchange is where the firehose puts its copies: publish.EXCHANGE for what
	// came in, deliver.QUEUE for what went out, https://www.rabbitmq.com/docs/firehose.
	traceExchange = "amq.rabbitmq.trace"
	// observerQueue takes those copies. It is durable, so that after a crash it is
	// there before any client is.
	observerQueue = server.Prefix + "observer"
	// settlePatience bounds the wait for a marker when the context does not.
	settlePatience = 30 * time.Second
	// heartbeat is how often the server and we say that we are there. A broker that is
	// held up for twice as long loses its observer, and the ledger says so.
	heartbeat = 30 * time.Second
)

// observer reads the firehose of a virtual host into a ledger.
type observer struct {
	v      *vhost
	ledger ledger

	mu     sync.Mutex // held while connecting
	conn   *amqp.Connection
	ch     *amqp.Channel
	over   chan struct{} // closed when the connection's last copy is in the ledger
	closed bool
}

func newObserver(v *vhost) *observer {
	return &observer{v: v, ledger: ledger{marks: newMarks(), routes: newRoutes(), read: map[string]time.Time{}, waiting: map[string]chan bool{}}}
}

// ensure connects when there is no connection.
func (o *observer) ensure(ctx context.Context) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return fmt.Errorf("observe the virtual host %s: it is dropped", o.v.name)
	}
	if o.conn != nil {
		select {
		case <-o.over:
		default:
			return nil
		}
	}
	if err := o.connect(ctx); err != nil {
		return fmt.Errorf("observe the virtual host %s: %w", o.v.name, err)
	}
	return nil
}

func (o *observer) connect(ctx context.Context) (err error) {
	conn, err := o.v.r.dial(ctx, o.v.name)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = conn.CloseDeadline(time.Now().Add(closePatience))
		}
	}()
	ch, err := conn.Channel()
	if err != nil {
		return err
	}
	if _, err := ch.QueueDeclare(observerQueue, true, false, false, false, nil); err != nil {
		return err
	}
	for _, key := range []string{publishPrefix + "#", deliverPrefix + "#"} {
		if err := ch.QueueBind(observerQueue, key, traceExchange, false, nil); err != nil {
			return err
		}
	}
	const autoAck = true // a copy that is lost on the way is told by the end of the connection
	copies, err := ch.Consume(observerQueue, "", autoAck, false, false, false, nil)
	if err != nil {
		return err
	}
	over := make(chan struct{})
	// It ends with the connection, and whoever ends that waits for it.
	go func() {
		defer close(over)
		for d := range copies {
			o.ledger.take(d)
		}
		// More may have been published than has come.
		o.ledger.lost()
	}()
	o.conn, o.ch, o.over = conn, ch, over
	return nil
}

// dial connects to a virtual host.
func (r *RabbitMQ) dial(ctx context.Context, vhost string) (*amqp.Connection, error) {
	properties := amqp.NewConnectionProperties()
	properties.SetClientConnectionName(server.Application)
	u := *r.address
	u.Path = "/"
	return amqp.DialConfig(u.String(), amqp.Config{
		Vhost: vhost, Heartbeat: heartbeat, Properties: properties,
		Dial: func(network, addr string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			// For the handshake; the library takes it back.
			deadline, ok := ctx.Deadline()
			if limit := time.Now().Add(server.StartPatience); !ok || limit.Before(deadline) {
				deadline = limit
			}
			return conn, conn.SetDeadline(deadline)
		},
	})
}

// settle returns when everything is in the ledger that was published before the
// call. The marker takes the way of any message: through the firehose, which
// must have told of it before it comes itself.
func (o *observer) settle(ctx context.Context) error {
	if err := o.ensure(ctx); err != nil {
		return err
	}
	o.mu.Lock()
	ch, over := o.ch, o.over
	o.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, settlePatience)
	defer cancel()
	id, come := o.ledger.expect()
	defer o.ledger.forget(id)
	if err := ch.PublishWithContext(ctx, "", observerQueue, false, false, amqp.Publishing{MessageId: id}); err != nil {
		return fmt.Errorf("publish a marker to the virtual host %s: %w", o.v.name, err)
	}
	select {
	case traced := <-come:
		if traced {
			return nil
		}
		// Somebody has switched it off, or restarted a server given by URL.
		if err := o.v.r.api.trace(ctx, o.v.name); err != nil {
			return fmt.Errorf("trace the virtual host %s again: %w", o.v.name, err)
		}
		o.v.r.Options.Log.Warn("the broker had stopped to trace what is published", "vhost", o.v.name)
		o.ledger.lost()
		return nil
	case <-over:
		return errors.New("the connection to the broker ended while its ledger was read")
	case <-ctx.Done():
		return fmt.Errorf("wait for a marker in the virtual host %s: %w", o.v.name, ctx.Err())
	}
}

// bereft waits until the ledger has all that came from a server that is dead.
func (o *observer) bereft() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.end()
}

// close ends the observation.
func (o *observer) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	if o.conn != nil {
		_ = o.conn.CloseDeadline(time.Now().Add(closePatience)) // it may be gone already
	}
	o.end()
}

// end waits for the end of a connection that ends.
func (o *observer) end() {
	if o.conn == nil {
		return
	}
	select {
	case <-o.over:
	case <-time.After(closePatience):
		_ = o.conn.CloseDeadline(time.Now())
		<-o.over
	}
	o.conn, o.ch = nil, nil
}

// addressOf is the URL of a virtual host through host:port.
func (r *RabbitMQ) addressOf(vhost, addr string) *url.URL {
	u := *r.address
	u.Host = cmp.Or(addr, u.Host)
	u.Path, u.RawPath = "/"+vhost, "/"+url.PathEscape(vhost)
	return &u
}

// withChannel does something on a channel of its own: what the server refuses
// ends the channel.
func (o *observer) withChannel(do func(*amqp.Channel) error) error {
	o.mu.Lock()
	conn := o.conn
	o.mu.Unlock()
	if conn == nil {
		return amqp.ErrClosed
	}
	ch, err := conn.Channel()
	if err != nil {
		return err
	}
	if err := do(ch); err != nil {
		_ = ch.Close() // it is closed already where the server has refused
		return err
	}
	return ch.Close()
}
