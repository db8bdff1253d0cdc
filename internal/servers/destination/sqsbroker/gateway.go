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
	errGatewayShut = errors.New("the gateway is shut")
	errClientGone  = errors.New("the client is gone")
	errBodyTooLong = fmt.Errorf("more than %d bytes", maxBodyBytes)
)

// gateway is the HTTP proxy through which all clients reach the emulator. After [gateway.stopListening], the
// gateway accepts no connections until [gateway.startListening] is called.
type gateway struct {
	emulatorClient   *client // for the gateway's own requests to the emulator
	forwardingClient *http.Client
	// onCallForwarded is called for each forwarded call, before the client gets its response. An error means that the call
	// could not be parsed, or that no response came.
	onCallForwarded func(*apiCall, *parsedResponse, error)
	// rewriteCreateQueue returns the body to forward in place of a CreateQueue request.
	rewriteCreateQueue func(context.Context, *apiCall, []byte) []byte

	// sendLock is a mutex in the form of a channel. The lock is held while a SendMessage or CreateQueue call is
	// forwarded, and during stopListening.
	sendLock chan struct{}
	// activeRequests tracks the requests in progress. A request can continue after its connection has closed, and
	// stops when ctx is cancelled.
	activeRequests sync.WaitGroup
	ctx            context.Context
	cancel         context.CancelFunc

	mu                  sync.Mutex
	addr                string
	currentServer       *gatewayServer // nil while the gateway is not listening
	isClosedPermanently bool

	batchFailures       batchFailureInjector
	receipts            receiptTracker
	deduplicationScopes deduplicationScopes
	// changeCount is the number of forwarded calls that may have added a message or a queue.
	changeCount atomic.Int64

	// receiversMu protects receiverCountByQueue, which holds the number of clients that wait for messages from
	// each queue. The mutex mu cannot protect that map, because stopListening holds mu while it waits for a
	// SendMessage call to finish.
	receiversMu          sync.Mutex
	receiverCountByQueue map[string]int
}

// gatewayServer is the gateway's HTTP server. It exists from one call of startListening to the next call of
// stopListening.
type gatewayServer struct {
	gateway     *gateway
	server      *http.Server
	serveResult chan error
	stopped     chan struct{}
}

func newGateway(c *client, observe func(*apiCall, *parsedResponse, error), rewriteCreate func(context.Context, *apiCall, []byte) []byte) *gateway {
	d := &gateway{emulatorClient: c, forwardingClient: &http.Client{Transport: newTransport()}, onCallForwarded: observe, rewriteCreateQueue: rewriteCreate, sendLock: make(chan struct{}, 1), addr: loopbackHost + ":0", receiverCountByQueue: map[string]int{}}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	return d
}

// startListening makes the gateway accept connections. If the gateway has listened before, it uses the same port again.
func (d *gateway) startListening(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.isClosedPermanently {
		return errGatewayShut
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", d.addr)
	if err != nil {
		return fmt.Errorf("open the gateway to the broker: %w", err)
	}
	d.addr = listener.Addr().String()
	l := &gatewayServer{gateway: d, serveResult: make(chan error, 1), stopped: make(chan struct{})}
	l.server = &http.Server{Handler: l, ErrorLog: log.New(io.Discard, "", 0), ConnContext: d.batchFailures.connContext, ConnState: d.batchFailures.connState}
	d.currentServer = l
	go func() { l.serveResult <- l.server.Serve(listener) }() // stopListening waits for this goroutine
	return nil
}

func (d *gateway) isListening() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.currentServer != nil
}

// stopListening closes the gateway's port and breaks every connection. If a SendMessage call has already reached the
// emulator, the gateway first waits until that call is recorded in the log of sent messages. No later SendMessage
// call reaches the emulator.
func (d *gateway) stopListening() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	l := d.currentServer
	if l == nil {
		return nil
	}
	d.sendLock <- struct{}{}
	close(l.stopped)
	<-d.sendLock
	err := l.server.Close()
	if served := <-l.serveResult; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	d.currentServer = nil
	if err != nil {
		return fmt.Errorf("shut the gateway to the broker: %w", err)
	}
	return nil
}

// close stops the gateway permanently and waits for all requests in progress.
func (d *gateway) close() error {
	err := d.stopListening()
	d.mu.Lock()
	d.isClosedPermanently = true
	d.mu.Unlock()
	d.cancel()
	d.activeRequests.Wait()
	d.forwardingClient.CloseIdleConnections()
	return err
}

// tryBeginRequest reports whether a request may be forwarded. If the result is true, the caller must call
// activeRequests.Done.
func (d *gateway) tryBeginRequest() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.isClosedPermanently {
		d.activeRequests.Add(1)
	}
	return !d.isClosedPermanently
}

// addToReceiverCount adds delta to the number of clients that wait for a queue's messages, and returns the new number.
func (d *gateway) addToReceiverCount(queue string, delta int) int {
	d.receiversMu.Lock()
	defer d.receiversMu.Unlock()
	d.receiverCountByQueue[queue] += delta
	return d.receiverCountByQueue[queue]
}

// awaitSends waits until all SendMessage calls that have already reached the gateway are recorded in the log of
// sent messages.
func (d *gateway) awaitSends(ctx context.Context) error {
	// Goroutines get the lock in the order in which they began to wait. So all earlier sends finish first.
	select {
	case d.sendLock <- struct{}{}:
		<-d.sendLock
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for a send that is under way: %w", ctx.Err())
	}
}

// ServeHTTP forwards a request. If the emulator does not answer, the gateway breaks the client's connection.
func (l *gatewayServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !l.gateway.tryBeginRequest() {
		panic(http.ErrAbortHandler)
	}
	defer l.gateway.activeRequests.Done()
	body, err := readBodyWithSizeLimit(r.Body)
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

// httpResponse is a complete HTTP response from the emulator.
type httpResponse struct {
	status int
	header http.Header
	body   []byte
}

// handle forwards a request and records the result. Once a request has reached the emulator, handle waits for the
// response even if the client has disconnected. Real SQS would also complete such a request.
func (l *gatewayServer) handle(r *http.Request, body []byte) (*httpResponse, error) {
	d := l.gateway
	ctx, cancel := context.WithTimeout(d.ctx, forwardTimeout)
	defer cancel()
	c, parseErr := parseCall(r, body)
	if c.action == actionReceive {
		d.addToReceiverCount(c.queueName(), +1)
		defer d.addToReceiverCount(c.queueName(), -1)
	}
	if c.needsSendLock() {
		select {
		case d.sendLock <- struct{}{}:
			defer func() { <-d.sendLock }()
		case <-l.stopped:
		case <-ctx.Done():
		}
	}
	select {
	case <-l.stopped:
		return nil, errGatewayShut
	default:
	}
	response, err := d.forwardWithSQSBehavior(ctx, c, r, body)
	if !c.addsNoMessageOrQueue() {
		d.changeCount.Add(1)
	}
	if err != nil {
		if c.isSend() {
			d.onCallForwarded(c, nil, err) // the emulator may have accepted the message
		}
		return nil, err
	}
	if response.status != http.StatusOK {
		return response, nil
	}
	a, err := parseResponse(c, response.body)
	d.recordReceipts(ctx, c, a)
	d.onCallForwarded(c, a, errors.Join(parseErr, err))
	select {
	case <-l.stopped:
	case <-r.Context().Done():
	default:
		return response, nil
	}
	// The client that asked for these messages has disconnected, so make them visible again. Otherwise the trial
	// would have to wait for their visibility timeout.
	for _, m := range a.Messages {
		if err := d.emulatorClient.makeMessageVisible(ctx, c.QueueURL, m.ReceiptHandle, 0); err != nil {
			break // the messages then stay hidden, as they would in SQS
		}
	}
	return nil, errClientGone
}

// forward sends a client's request to the emulator.
func (d *gateway) forward(ctx context.Context, r *http.Request, body []byte) (*httpResponse, error) {
	out, err := http.NewRequestWithContext(ctx, r.Method, endpointURL(d.emulatorClient.addr)+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Header.Del("Connection")
	out.Header.Del("Accept-Encoding") // the gateway must be able to read the response
	out.Host = r.Host                 // the emulator builds queue URLs from the host
	response, err := d.forwardingClient.Do(out)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	responseBody, err := readBodyWithSizeLimit(response.Body)
	return &httpResponse{response.StatusCode, response.Header, responseBody}, err
}

func readBodyWithSizeLimit(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxBodyBytes+1))
	if err == nil && len(body) > maxBodyBytes {
		err = errBodyTooLong
	}
	return body, err
}

// newTransport returns a transport that closes idle connections before the emulator closes them. The emulator's
// idle timeout is one minute.
func newTransport() *http.Transport {
	return &http.Transport{MaxIdleConnsPerHost: 64, IdleConnTimeout: forwardTimeout / 2, DisableCompression: true}
}
