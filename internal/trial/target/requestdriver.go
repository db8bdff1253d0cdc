package target

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// maxBodyBytes limits how much of a response is read.
	maxBodyBytes = 1 << 20
	// responseTimeoutAfterExit is how long a response may still arrive after the app's process has died. The limit is
	// needed because a child process may keep the app's connections open.
	responseTimeoutAfterExit = time.Second
)

// requestDriver sends the requests of orders to one process of the app, without a proxy. The driver keeps a connection open
// even after the caller has timed out. The app's behaviour therefore does not depend on the caller's timeout.
type requestDriver struct {
	requests *appRequests
	instance *Instance

	ctx    context.Context // the context of all requests; it is cancelled when the process exits
	cancel context.CancelFunc

	createdAt   time.Time
	hasAnswered atomic.Bool
	openCalls   atomic.Int32

	mu           sync.Mutex
	closed       bool
	runningCalls sync.WaitGroup
	// connByCall has the connection on which each running call has sent its latest request.
	connByCall sync.Map
}

func newRequestDriver(ctx context.Context, requests *appRequests, in *Instance) *requestDriver {
	d := &requestDriver{requests: requests, instance: in, createdAt: time.Now()}
	d.ctx, d.cancel = context.WithCancel(ctx)
	return d
}

// Open connects to the app. If that fails, nothing was sent, so the caller may safely retry.
func (d *requestDriver) Open(ctx context.Context) (Call, error) {
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := d.instance.dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("port %s: %s", d.instance.Addresses.Port, connectionFailureReason(err))
	}
	return &requestCall{driver: d, conn: conn}, nil
}

func (d *requestDriver) OutputClosed() bool { return false }

func (d *requestDriver) close() {
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	timer := time.AfterFunc(responseTimeoutAfterExit, d.cancel)
	defer timer.Stop()
	d.runningCalls.Wait()
	d.cancel()
}

// requestCall sends the requests of one order. The first request uses the connection that Open made.
type requestCall struct {
	driver *requestDriver

	mu   sync.Mutex
	conn net.Conn // nil after the first request has taken the connection
}

func (c *requestCall) takeConn() net.Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn := c.conn
	c.conn = nil
	return conn
}

func (c *requestCall) Discard() {
	if conn := c.takeConn(); conn != nil {
		_ = conn.Close() // nothing was sent on it
	}
}

func (c *requestCall) Send(op string, o scenario.Order) <-chan Answer {
	ch := make(chan Answer, 1)
	d := c.driver
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		c.Discard()
		close(ch)
		return ch
	}
	d.openCalls.Add(1)
	d.runningCalls.Go(func() {
		defer c.Discard()
		defer d.connByCall.Delete(c)
		a := c.sendRequests(op, o)
		d.openCalls.Add(-1)
		ch <- a
	})
	return ch
}

// dial returns the connection that Open made, and after that a new one each time.
func (c *requestCall) dial(ctx context.Context) (conn net.Conn, err error) {
	if conn = c.takeConn(); conn == nil {
		conn, err = c.driver.instance.dial(ctx)
	}
	if err == nil {
		c.driver.connByCall.Store(c, conn)
	}
	return conn, err
}

// HasNetworkClient reports whether the harness itself connects to the app for its orders.
func (in *Instance) HasNetworkClient() bool {
	if in.Spec.PipeStdin || !in.group.requests.placesOrders() {
		return false
	}
	requests := in.group.requests.requestsForOperation(history.OpPlace)
	return len(requests) > 0 && requests[len(requests)-1].isSentToPort()
}

// HangUp closes the connections of the calls that the app has not answered yet. Their outcome is unknown.
func (in *Instance) HangUp() {
	driver, _ := in.Driver()
	if d, takesRequests := driver.(*requestDriver); takesRequests {
		for _, conn := range d.connByCall.Range {
			_ = conn.(net.Conn).Close() // the answer may have come meanwhile
		}
	}
}

// sendRequests sends the requests of an operation, and stops at the first one that fails.
func (c *requestCall) sendRequests(op string, o scenario.Order) (a Answer) {
	app, in := c.driver.requests, c.driver.instance
	addresses := manifest.WithSharedBroker(in.Addresses)
	addresses.Order, addresses.Customer, addresses.Padding = o.Order, o.Customer, manifest.Padding(o.Order, o.Padding)
	known := app.valuesOfOrder(o.Order, op)
	addresses.Saved, addresses.ID = app.savedValuesFor(o.Customer), known.id
	maps.Copy(addresses.Saved, known.saved)
	requests := app.requestsForOperation(op)
	a.Outcome = properties.OK
	for i, r := range requests {
		if !r.isSentToPort() {
			c.Discard() // an app that serves one connection at a time would wait on this one, and never hear the command
		}
		e := exchange{request: r, app: app, instance: in, addresses: addresses, dial: c.dial}
		if a = c.driver.sendOnceAvailable(e, op); a.Outcome != properties.OK {
			if r.wantsLogin(a.Response.Status) {
				app.forgetCustomer(o.Customer)
			}
			if op == OpRegisterCustomer {
				a.Outcome = properties.Failed // the order itself was never sent
			}
			return a
		}
		if i == len(requests)-1 && op != OpRegisterCustomer {
			a.WasOrderAccepted = op != history.OpAbort && r.promisesNoCommit(a.Response.Status)
			a = e.withOrderID(a)
			saved, _ := r.responseReader.Read(a.Response.Header, a.Response.Body) // the request that needs a missing value reports it
			app.rememberForOrder(o.Order, orderValues{a.OrderID, saved})
			return a
		}
		saved, failed := e.readSaved(a.Response)
		if failed != nil {
			return *failed
		}
		if maps.Copy(addresses.Saved, saved); op != OpRegisterCustomer {
			app.rememberForOrder(o.Order, orderValues{saved: saved})
		}
	}
	app.saveValuesOfCustomer(o.Customer, addresses.Saved)
	return a
}

// sendOnceAvailable repeats the first request to a process while it gets 503 and changes nothing. An app may listen before it has
// reached its own parts, and only a trial sends a request that early.
func (d *requestDriver) sendOnceAvailable(e exchange, op string) Answer {
	const pause = 100 * time.Millisecond
	g := d.instance.group
	defer d.hasAnswered.Store(true)
	if d.hasAnswered.Load() || g == nil || !g.RepeatsEarlyRequest {
		return e.sendWithLogin(d.ctx, op)
	}
	for end := time.Now().Add(outlook.AnswerTime / 2); ; {
		before := g.CountChanges()
		a := e.sendWithLogin(d.ctx, op)
		isTurnedAway := a.Response.Status == http.StatusServiceUnavailable && g.CountChanges() == before
		if !isTurnedAway || time.Now().After(end) || wait.Sleep(d.ctx, pause) != nil {
			return a
		}
	}
}

// CountChanges calls [Group.CountChanges].
func (in *Instance) CountChanges() int { return in.group.CountChanges() }

// IsStillLoading reports whether the app is at work on its first answer. A server such as gunicorn listens before it loads the code,
// which on a busy machine takes longer than any request.
func (in *Instance) IsStillLoading() bool {
	const looks, interval = 10, 20 * time.Millisecond
	driver, _ := in.Driver()
	d, takesRequests := driver.(*requestDriver)
	if !takesRequests || d.hasAnswered.Load() || time.Since(d.createdAt) > maxTimeoutFactor*outlook.AnswerTime {
		return false
	}
	busyLooks := 0
	for range looks {
		if wait.Sleep(d.ctx, interval) == nil && proc.IsAnyAtWork(in.LocalPIDs()) {
			busyLooks++
		}
	}
	return 2*busyLooks > looks
}
