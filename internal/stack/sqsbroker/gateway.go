package sqsbroker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxBodyBytes is the size limit of a request or response body. SQS accepts 1 MiB of messages in one request,
	// and URL encoding can make them three times as long.
	maxBodyBytes = 16 << 20
	// forwardTimeout is the timeout of a forwarded request. It must be longer than the longest long poll (20 s).
	forwardTimeout = time.Minute
)

var (
	errShut       = errors.New("the gateway is shut")
	errClientGone = errors.New("the client is gone")
	errTooLong    = fmt.Errorf("more than %d bytes", maxBodyBytes)
)

// gateway is the HTTP proxy through which all clients reach the emulator. After [gateway.shut] it accepts no
// connections until [gateway.open] is called.
type gateway struct {
	client *client // for the gateway's own requests to the emulator
	http   *http.Client
	// observe is called for each forwarded call, before the client gets its response. An error means that the call
	// could not be parsed, or that no response came.
	observe func(*call, *answer, error)
	// rewriteCreate returns the body to forward in place of a CreateQueue request.
	rewriteCreate func(context.Context, *call, []byte) []byte

	// sendLock is a mutex in the form of a channel. It is held during a send, during a CreateQueue call, and while
	// the gateway shuts.
	turn chan struct{}
	// activeRequests tracks the requests in progress. A request can continue after its connection has closed, and
	// stops when ctx is cancelled.
	inFlight sync.WaitGroup
	ctx      context.Context
	cancel   context.CancelFunc

	mu     sync.Mutex
	addr   string
	period *openPeriod // nil while the gateway is shut
	closed bool

	failures batchFailures
	receipts receipts
	scopes   deduplicationScopes
	// changeCount is the number of forwarded calls that may have added a message or a queue.
	changes atomic.Int64

	// receiversMu protects receiverCountByQueue, the number of clients that wait for messages from each queue. The
	// map cannot use mu, because shut holds mu while it waits for a send.
	receiversMu sync.Mutex
	receivers   map[string]int
}

// openPeriod is the gateway's HTTP server from one call of open to the next call of shut.
type openPeriod struct {
	gateway *gateway
	server  *http.Server
	served  chan error
	ended   chan struct{}
}

func newGateway(c *client, observe func(*call, *answer, error), rewriteCreate func(context.Context, *call, []byte) []byte) *gateway {
	d := &gateway{client: c, http: &http.Client{Transport: newTransport()}, observe: observe, rewriteCreate: rewriteCreate, turn: make(chan struct{}, 1), addr: loopback + ":0", receivers: map[string]int{}}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	return d
}

// open starts accepting connections, on the previous port if there was one.
func (d *gateway) open(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return errShut
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", d.addr)
	if err != nil {
		return fmt.Errorf("open the gateway to the broker: %w", err)
	}
	d.addr = listener.Addr().String()
	l := &openPeriod{gateway: d, served: make(chan error, 1), ended: make(chan struct{})}
	l.server = &http.Server{Handler: l, ErrorLog: log.New(io.Discard, "", 0), ConnContext: d.failures.connContext, ConnState: d.failures.connState}
	d.period = l
	go func() { l.served <- l.server.Serve(listener) }() // shut waits for this goroutine
	return nil
}

func (d *gateway) isOpen() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.period != nil
}

// shut breaks every connection. If a send has already reached the emulator, shut first waits until that send is
// recorded in the ledger. No later send reaches the emulator.
func (d *gateway) shut() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	l := d.period
	if l == nil {
		return nil
	}
	d.turn <- struct{}{}
	close(l.ended)
	<-d.turn
	err := l.server.Close()
	if served := <-l.served; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	d.period = nil
	if err != nil {
		return fmt.Errorf("shut the gateway to the broker: %w", err)
	}
	return nil
}

// close shuts the gateway permanently and waits for all requests in progress.
func (d *gateway) close() error {
	err := d.shut()
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	d.cancel()
	d.inFlight.Wait()
	d.http.CloseIdleConnections()
	return err
}

// admitRequest reports whether a request may be forwarded. If the result is true, the caller must call
// activeRequests.Done.
func (d *gateway) admit() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.closed {
		d.inFlight.Add(1)
	}
	return !d.closed
}

// countReceivers adds delta to the number of clients that wait for a queue's messages, and returns the new number.
func (d *gateway) countReceivers(queue string, delta int) int {
	d.receiversMu.Lock()
	defer d.receiversMu.Unlock()
	d.receivers[queue] += delta
	return d.receivers[queue]
}

// awaitSends waits until every send that reached the gateway before the call is in the ledger.
func (d *gateway) awaitSends(ctx context.Context) error {
	// Goroutines get the lock in the order in which they began to wait. So all earlier sends finish first.
	select {
	case d.turn <- struct{}{}:
		<-d.turn
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for a send that is under way: %w", ctx.Err())
	}
}

// ServeHTTP forwards a request. If the emulator does not answer, the gateway breaks the client's connection.
func (l *openPeriod) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !l.gateway.admit() {
		panic(http.ErrAbortHandler)
	}
	defer l.gateway.inFlight.Done()
	body, err := readAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	response, err := l.handle(r, body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), response.header)
	for _, hopByHop := range []string{"Connection", "Keep-Alive", "Transfer-Encoding", "Content-Length"} {
		w.Header().Del(hopByHop)
	}
	w.WriteHeader(response.status)
	_, _ = w.Write(response.body) // it does not matter if the client has gone
}

// reply is a complete HTTP response from the emulator.
type reply struct {
	status int
	header http.Header
	body   []byte
}

// handle forwards a request and records the result. Once a request has reached the emulator, handle waits for the
// response even if the client has disconnected. Real SQS would also complete such a request.
func (l *openPeriod) handle(r *http.Request, body []byte) (*reply, error) {
	d := l.gateway
	ctx, cancel := context.WithTimeout(d.ctx, forwardTimeout)
	defer cancel()
	c, parseErr := parseCall(r, body)
	if c.action == actionReceive {
		d.countReceivers(c.queue(), +1)
		defer d.countReceivers(c.queue(), -1)
	}
	if c.isSerialized() {
		select {
		case d.turn <- struct{}{}:
			defer func() { <-d.turn }()
		case <-l.ended:
		case <-ctx.Done():
		}
	}
	select {
	case <-l.ended:
		return nil, errShut
	default:
	}
	response, err := d.serveLikeSQS(ctx, c, r, body)
	if !c.addsNothing() {
		d.changes.Add(1)
	}
	if err != nil {
		if c.isSend() {
			d.observe(c, nil, err) // the emulator may have accepted the message
		}
		return nil, err
	}
	if response.status != http.StatusOK {
		return response, nil
	}
	a, err := parseAnswer(c, response.body)
	d.receipts.record(c.queue(), a.Messages)
	d.observe(c, a, errors.Join(parseErr, err))
	select {
	case <-l.ended:
	case <-r.Context().Done():
	default:
		return response, nil
	}
	// The client that asked for these messages has disconnected, so make them visible again. Otherwise the trial
	// would have to wait for their visibility timeout.
	for _, m := range a.Messages {
		if err := d.client.makeVisible(ctx, c.QueueURL, m.ReceiptHandle, 0); err != nil {
			break // the messages then stay hidden, as they would in SQS
		}
	}
	return nil, errClientGone
}

// forward sends a client's request to the emulator.
func (d *gateway) forward(ctx context.Context, r *http.Request, body []byte) (*reply, error) {
	out, err := http.NewRequestWithContext(ctx, r.Method, endpoint(d.client.addr)+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Header.Del("Connection")
	out.Header.Del("Accept-Encoding") // the gateway must be able to read the response
	out.Host = r.Host                 // the emulator builds queue URLs from the host
	response, err := d.http.Do(out)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	responseBody, err := readAll(response.Body)
	return &reply{response.StatusCode, response.Header, responseBody}, err
}

func readAll(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxBodyBytes+1))
	if err == nil && len(body) > maxBodyBytes {
		err = errTooLong
	}
	return body, err
}

// newTransport returns a transport that closes idle connections before the emulator closes them. The emulator's
// idle timeout is one minute.
func newTransport() *http.Transport {
	return &http.Transport{MaxIdleConnsPerHost: 64, IdleConnTimeout: forwardTimeout / 2, DisableCompression: true}
}
