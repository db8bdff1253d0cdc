package target

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// maxBodyBytes limits how much of a response is read.
	maxBodyBytes = 1 << 20
	// responseTimeoutAfterExit is how long a response may still arrive after the app's process has died. The limit is
	// needed because a child process may keep the app's connections open.
	responseTimeoutAfterExit = time.Second
)

// httpDriver sends orders by HTTP to one process of the app, without a proxy. The driver keeps a connection open
// even after the caller has timed out. The app's behaviour therefore does not depend on the caller's timeout.
type httpDriver struct {
	app      *httpApp
	instance *Instance

	ctx    context.Context // the context of all requests; it is cancelled when the process exits
	cancel context.CancelFunc

	mu           sync.Mutex
	closed       bool
	runningCalls sync.WaitGroup
}

func newHTTPDriver(ctx context.Context, app *httpApp, in *Instance) *httpDriver {
	d := &httpDriver{app: app, instance: in}
	d.ctx, d.cancel = context.WithCancel(ctx)
	return d
}

// Open connects to the app. If that fails, nothing was sent, so the caller may safely retry.
func (d *httpDriver) Open(ctx context.Context) (Call, error) {
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := d.instance.dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("port %s: %s", d.instance.Addresses.Port, connectionFailureReason(err))
	}
	return &httpCall{driver: d, conn: conn}, nil
}

func (d *httpDriver) OutputClosed() bool { return false }

func (d *httpDriver) close() {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	timer := time.AfterFunc(responseTimeoutAfterExit, d.cancel)
	defer timer.Stop()
	d.runningCalls.Wait()
	d.cancel()
}

// httpCall sends the requests of one order. The first request uses the connection that Open made.
type httpCall struct {
	driver *httpDriver

	mu   sync.Mutex
	conn net.Conn // nil after the first request has taken the connection
}

func (c *httpCall) takeConn() net.Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn := c.conn
	c.conn = nil
	return conn
}

func (c *httpCall) Discard() {
	if conn := c.takeConn(); conn != nil {
		_ = conn.Close() // nothing was sent on it
	}
}

func (c *httpCall) Send(op string, o scenario.Order) <-chan Answer {
	ch := make(chan Answer, 1)
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		c.Discard()
		close(ch)
		return ch
	}
	d.runningCalls.Go(func() {
		defer c.Discard()
		ch <- c.sendRequests(op, o)
	})
	return ch
}

// sendRequests sends the requests of an operation, and stops at the first one that fails.
func (c *httpCall) sendRequests(op string, o scenario.Order) Answer {
	// Each request gets a new connection, so net/http never retries a request by itself. Redirects are not
	// followed, because a 3xx status counts as the app's answer.
	transport := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			if conn := c.takeConn(); conn != nil {
				return conn, nil
			}
			return c.driver.instance.dial(ctx)
		},
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: maxBodyBytes,
	}
	defer transport.CloseIdleConnections()
	app := c.driver.app
	addresses := c.driver.instance.Addresses
	addresses.Order, addresses.Customer, addresses.Padding = o.Order, o.Customer, manifest.Padding(o.Order, o.Padding)
	addresses.Saved = app.savedValuesOfCustomer(o.Customer)
	requests := app.requestsForOperation(op)
	a := Answer{Outcome: properties.OK}
	for i, r := range requests {
		response, failed := c.sendRequest(transport, r, addresses)
		if failed != nil {
			if op == OpRegisterCustomer {
				failed.Outcome = properties.Failed // the order itself was never sent
			}
			return *failed
		}
		last := i == len(requests)-1
		if !r.isSuccessStatus(response.status) {
			app.forgetCustomerIfUnauthorized(o.Customer, response.status)
			return c.answerForErrorStatus(r, response, addresses)
		}
		saved, err := r.responseReader.Read(response.header, response.body)
		if err != nil && (!last || op == OpRegisterCustomer) {
			return c.withTargetError(Answer{Outcome: properties.Failed, Reason: fmt.Sprintf("the answer to %s with HTTP %d: %v", r.HTTP, response.status, err)},
				fmt.Sprintf("answered %s with HTTP %d: %v", r.HTTP, response.status, err), "correct the request's save")
		}
		maps.Copy(addresses.Saved, saved)
		a.WasOrderAccepted = last && op == history.OpPlace && response.status == http.StatusAccepted
	}
	if op == OpRegisterCustomer {
		app.saveValuesOfCustomer(o.Customer, addresses.Saved)
	}
	return a
}

type httpResponse struct {
	status int
	header http.Header
	body   []byte
}

// sendRequest sends one request and reads its response. If that fails, it returns the answer for the whole call.
func (c *httpCall) sendRequest(transport *http.Transport, r httpRequest, addresses manifest.Addresses) (httpResponse, *Answer) {
	cannotSend := func(err error) (httpResponse, *Answer) {
		a := c.withTargetError(Answer{Outcome: properties.Failed, Reason: fmt.Sprintf("%s cannot be sent: %v", r.HTTP, err)},
			fmt.Sprintf("cannot be sent %s: %v", r.HTTP, err), "correct the request")
		return httpResponse{}, &a
	}
	call, err := manifest.NewCall(r.Request, addresses)
	if err != nil {
		return cannotSend(err)
	}
	// Even for a container the host is 127.0.0.1, because services in development mode often reject other names.
	request, err := http.NewRequestWithContext(c.driver.ctx, call.Method, "http://"+net.JoinHostPort("127.0.0.1", addresses.Port)+call.Path, strings.NewReader(call.Body))
	if err != nil {
		return cannotSend(errors.New("its path is not a valid URL path"))
	}
	for name, value := range call.Headers {
		request.Header.Set(name, value)
		if strings.EqualFold(name, "Host") {
			request.Host = value
		}
		if strings.ContainsAny(value, "\r\n\x00") {
			return cannotSend(fmt.Errorf("the value of its header %s is not one line", name))
		}
	}
	response, err := transport.RoundTrip(request)
	if err == nil {
		defer func() { _ = response.Body.Close() }()
		var body []byte
		if body, err = io.ReadAll(io.LimitReader(response.Body, maxBodyBytes)); err == nil {
			return httpResponse{response.StatusCode, response.Header, body}, nil
		}
		err = fmt.Errorf("the response broke off: %s", connectionFailureReason(err))
	}
	a := c.withTargetError(UnknownAnswer(fmt.Sprintf("no answer to %s: %s", r.HTTP, connectionFailureReason(err))),
		fmt.Sprintf("gave no answer to %s: %s", r.HTTP, connectionFailureReason(err)), "")
	return httpResponse{}, &a
}

// answerForErrorStatus returns the answer for a status that does not mean success.
func (c *httpCall) answerForErrorStatus(r httpRequest, response httpResponse, addresses manifest.Addresses) Answer {
	text := fmt.Sprintf("HTTP %d", response.status)
	if body := c.bodyExcerpt(response.body, addresses); body != "" {
		text += ": " + body
	}
	fix := fmt.Sprintf("correct what %s sends; if this status says that it worked, write it into accepted", r.HTTP)
	if response.status >= http.StatusInternalServerError {
		fix = fmt.Sprintf("read the app's own error, and check that the schema and the request %s are what the app expects", r.HTTP)
	}
	return c.withTargetError(Answer{Outcome: properties.Failed, Reason: text}, fmt.Sprintf("answered %s with %s", r.HTTP, text), fix)
}

// withTargetError adds an error to the answer. The user sees that error only in a fault-free trial.
func (c *httpCall) withTargetError(a Answer, what, fix string) Answer {
	a.TargetError = c.driver.instance.NewError(StageOrder, what, fix)
	return a
}

// bodyExcerpt returns the start of a response body, on one line and without secrets.
func (c *httpCall) bodyExcerpt(body []byte, addresses manifest.Addresses) string {
	text := strings.ToValidUTF8(string(body), "?")
	text = maskSecrets(text, slices.AppendSeq(slices.Clone(c.driver.instance.Spec.Secrets), maps.Values(addresses.Saved)))
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > maxBodyExcerptBytes {
		text = strings.ToValidUTF8(text[:maxBodyExcerptBytes], "") + "..."
	}
	return text
}

// connectionFailureReason says why a connection failed, without its addresses.
func connectionFailureReason(err error) string {
	switch op, ok := errors.AsType[*net.OpError](err); {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return "the connection was closed"
	case errors.Is(err, context.Canceled):
		return "the app's process died"
	case ok:
		return strings.TrimPrefix(op.Err.Error(), "connect: ")
	}
	return err.Error()
}
