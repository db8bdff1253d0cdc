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

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

const (
	// traceExchange is the exchange to which RabbitMQ sends a trace message for every publish and every delivery.
	// The routing keys are publish.EXCHANGE and deliver.QUEUE. See https://www.rabbitmq.com/docs/firehose.
	traceExchange = "amq.rabbitmq.trace"
	// observerQueue is the queue that collects the trace messages. It is durable, so that after a crash it exists
	// before any client connects.
	observerQueue = server.NamePrefix + "observer"
	// markerTimeout is the longest wait for a marker message (see observer.awaitPendingTraces). An earlier
	// deadline of the context takes precedence.
	markerTimeout = 30 * time.Second
	// observerHeartbeatInterval is the heartbeat interval of the connection that reads the trace messages. If the
	// broker is silent for two intervals, the connection ends and the ledger records a gap.
	observerHeartbeatInterval = 30 * time.Second
)

// observer reads the trace messages of a virtual host and records them in a ledger.
type observer struct {
	vhost  *vhost
	ledger ledger

	mu           sync.Mutex // held while connecting
	conn         *amqp.Connection
	channel      *amqp.Channel
	disconnected chan struct{} // closed when the connection's last trace message is in the ledger
	isClosed     bool

	queryTurn    sync.Mutex
	queryChannel *amqp.Channel // see withQueryChannel
}

func newObserver(v *vhost) *observer {
	return &observer{vhost: v, ledger: ledger{traceMatcher: newTraceMatcher(), routingHistory: newRoutingHistory(), lastDeliveryByQueue: map[string]time.Time{}, waiterByMarkerID: map[string]chan bool{}}}
}

// ensureConnected connects unless the observer has a live connection.
func (o *observer) ensureConnected(ctx context.Context) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isClosed {
		return fmt.Errorf("observe the virtual host %s: it is dropped", o.vhost.name)
	}
	if o.conn != nil {
		select {
		case <-o.disconnected:
		default:
			return nil
		}
	}
	if err := o.connect(ctx); err != nil {
		return fmt.Errorf("observe the virtual host %s: %w", o.vhost.name, err)
	}
	return nil
}

func (o *observer) connect(ctx context.Context) (err error) {
	conn, err := o.vhost.broker.dial(ctx, o.vhost.name)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = conn.CloseDeadline(time.Now().Add(closeTimeout))
		}
	}()
	ch, err := conn.Channel()
	if err != nil {
		return err
	}
	if _, err := ch.QueueDeclare(observerQueue, true, false, false, false, nil); err != nil {
		return err
	}
	for _, key := range []string{publishTracePrefix + "#", deliveryTracePrefix + "#"} {
		if err := ch.QueueBind(observerQueue, key, traceExchange, false, nil); err != nil {
			return err
		}
	}
	const autoAck = true // a trace message can be lost only when the connection ends, and the ledger then records a gap
	copies, err := ch.Consume(observerQueue, "", autoAck, false, false, false, nil)
	if err != nil {
		return err
	}
	disconnected := make(chan struct{})
	// This goroutine ends when the connection ends. The code that closes the connection waits for this goroutine.
	go func() {
		defer close(disconnected)
		for d := range copies {
			o.dropMissingQueue(conn, d)
			o.ledger.handleObserverMessage(d)
		}
		o.ledger.recordDisconnect()
	}()
	o.conn, o.channel, o.disconnected = conn, ch, disconnected
	return nil
}

// dial connects to a virtual host.
func (r *RabbitMQ) dial(ctx context.Context, vhost string) (*amqp.Connection, error) {
	properties := amqp.NewConnectionProperties()
	properties.SetClientConnectionName(server.ClientName)
	u := *r.serverURL
	u.Path = "/"
	return amqp.DialConfig(u.String(), amqp.Config{
		Vhost: vhost, Heartbeat: observerHeartbeatInterval, Properties: properties,
		Dial: func(network, addr string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			// The deadline covers the handshake. The library clears it afterwards.
			deadline, ok := ctx.Deadline()
			if limit := time.Now().Add(server.StartTimeout); !ok || limit.Before(deadline) {
				deadline = limit
			}
			return conn, conn.SetDeadline(deadline)
		},
	})
}

// awaitPendingTraces waits until the ledger has every message that was published before the call. It publishes a marker
// message to the observer's queue and waits for it. RabbitMQ traces the marker like any other message. So if
// tracing is on, the marker's trace arrives before the marker itself.
func (o *observer) awaitPendingTraces(ctx context.Context) error {
	if err := o.ensureConnected(ctx); err != nil {
		return err
	}
	o.mu.Lock()
	ch, disconnected := o.channel, o.disconnected
	o.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, markerTimeout)
	defer cancel()
	id, arrived := o.ledger.expectMarkerMessage()
	defer o.ledger.stopWaitingForMarkerMessage(id)
	if err := ch.PublishWithContext(ctx, "", observerQueue, false, false, amqp.Publishing{MessageId: id}); err != nil {
		return fmt.Errorf("publish a marker to the virtual host %s: %w", o.vhost.name, err)
	}
	select {
	case traced := <-arrived:
		if traced {
			return nil
		}
		// Someone has switched tracing off, or has restarted an external server.
		if err := o.vhost.broker.api.enableTracing(ctx, o.vhost.name); err != nil {
			return fmt.Errorf("trace the virtual host %s again: %w", o.vhost.name, err)
		}
		o.vhost.broker.Options.Log.Warn("the broker had stopped tracing published messages", "vhost", o.vhost.name)
		o.ledger.recordPossibleTraceLoss()
		return nil
	case <-disconnected:
		return errors.New("the connection to the broker ended while its ledger was read")
	case <-ctx.Done():
		return fmt.Errorf("wait for a marker in the virtual host %s: %w", o.vhost.name, ctx.Err())
	}
}

// awaitLastTracesAfterKill waits until all trace messages that the killed server had sent are recorded.
func (o *observer) awaitLastTracesAfterKill() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.awaitDisconnect()
}

// close stops the observer permanently.
func (o *observer) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isClosed = true
	if o.conn != nil {
		_ = o.conn.CloseDeadline(time.Now().Add(closeTimeout)) // the connection may be closed already
	}
	o.awaitDisconnect()
}

// awaitDisconnect waits for a closing connection to end. The caller holds the lock.
func (o *observer) awaitDisconnect() {
	if o.conn == nil {
		return
	}
	select {
	case <-o.disconnected:
	case <-time.After(closeTimeout):
		_ = o.conn.CloseDeadline(time.Now())
		<-o.disconnected
	}
	o.conn, o.channel = nil, nil
}

// vhostURL returns the URL of a virtual host through host:port.
func (r *RabbitMQ) vhostURL(vhost, addr string) *url.URL {
	u := *r.serverURL
	u.Host = cmp.Or(addr, u.Host)
	u.Path, u.RawPath = "/"+vhost, "/"+url.PathEscape(vhost)
	return &u
}

// connection returns the current connection, or nil.
func (o *observer) connection() *amqp.Connection {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.conn
}

// withChannel calls do on a new channel, because the server closes a channel when it refuses a request.
func (o *observer) withChannel(do func(*amqp.Channel) error) error {
	conn := o.connection()
	if conn == nil {
		return amqp.ErrClosed
	}
	ch, err := conn.Channel()
	if err != nil {
		return err
	}
	if err := do(ch); err != nil {
		_ = ch.Close() // after a refusal the server has closed it already
		return err
	}
	return ch.Close()
}

// withQueryChannel is withChannel for a request that leaves nothing on its channel. The channel stays open for the next one,
// because opening it costs the server more than the request.
func (o *observer) withQueryChannel(do func(*amqp.Channel) error) (err error) {
	o.queryTurn.Lock()
	defer o.queryTurn.Unlock()
	if o.queryChannel == nil || o.queryChannel.IsClosed() {
		conn := o.connection()
		if conn == nil {
			return amqp.ErrClosed
		}
		if o.queryChannel, err = conn.Channel(); err != nil {
			return err
		}
	}
	if err = do(o.queryChannel); err != nil {
		_ = o.queryChannel.Close() // after a refusal the server has closed it already
		o.queryChannel = nil
	}
	return err
}
