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
	// maxPassing bounds a request and its answer, in bytes: SQS takes messages of 1 MiB
	// together, of which the query protocol may write each byte as three.
	maxPassing = 16 << 20
	// passPatience is longer than a client may wait for messages (20 s).
	passPatience = time.Minute
)

var (
	errShut    = errors.New("the door is shut")
	errGone    = errors.New("the client is gone")
	errTooLong = fmt.Errorf("more than %d bytes", maxPassing)
)

// door is the HTTP server that all clients go through. Between [door.shut] and
// [door.open] it takes no connections.
type door struct {
	client  *client // asks the emulator itself
	through *http.Client
	// observe is called with what has passed, before the client gets its answer. The
	// error says that it could not be read, or that no answer came.
	observe func(*call, *answer, error)
	// prepare returns what is passed on in place of a request that makes a queue.
	prepare func(context.Context, *call, []byte) []byte

	// turn has one token: who sends to a queue, makes one, or ends a life, holds it.
	turn chan struct{}
	// passing are the requests under way, some of which outlive their connections.
	// They end with the context.
	passing sync.WaitGroup
	ctx     context.Context
	end     context.CancelFunc

	mu     sync.Mutex
	addr   string
	life   *life // nil while it is shut
	closed bool

	troubles troubles
	receipts receipts
	scopes   scopes
	// changes counts the calls that have passed and may have put something into a queue.
	changes atomic.Int64

	// waits counts the clients that wait for messages, by queue. It has a lock of its
	// own: whoever shuts the door holds the other while a send passes.
	waitsMu sync.Mutex
	waits   map[string]int
}

// life is the time from an opening to the next shutting.
type life struct {
	door   *door
	server *http.Server
	served chan error
	ended  chan struct{}
}

func newDoor(c *client, observe func(*call, *answer, error), prepare func(context.Context, *call, []byte) []byte) *door {
	d := &door{client: c, through: &http.Client{Transport: newTransport()}, observe: observe, prepare: prepare, turn: make(chan struct{}, 1), addr: loopback + ":0", waits: map[string]int{}}
	d.ctx, d.end = context.WithCancel(context.Background())
	return d
}

// open takes connections, on the port of the time before if there was one.
func (d *door) open(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return errShut
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", d.addr)
	if err != nil {
		return fmt.Errorf("open the door to the broker: %w", err)
	}
	d.addr = listener.Addr().String()
	l := &life{door: d, served: make(chan error, 1), ended: make(chan struct{})}
	l.server = &http.Server{Handler: l, ErrorLog: log.New(io.Discard, "", 0), ConnContext: d.troubles.connected, ConnState: d.troubles.changed}
	d.life = l
	go func() { l.served <- l.server.Serve(listener) }() // shut waits for it
	return nil
}

func (d *door) isOpen() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.life != nil
}

// shut breaks every connection. A send that has reached the emulator is waited for, so
// that it is in the ledger; none does afterwards.
func (d *door) shut() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	l := d.life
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
	d.life = nil
	if err != nil {
		return fmt.Errorf("shut the door to the broker: %w", err)
	}
	return nil
}

// close shuts the door for good and waits for everything that still passes.
func (d *door) close() error {
	err := d.shut()
	d.mu.Lock()
	d.closed = true
	d.mu.Unlock()
	d.end()
	d.passing.Wait()
	d.through.CloseIdleConnections()
	return err
}

// enter reports whether a request may pass; then passing has to be told its end.
func (d *door) enter() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.closed {
		d.passing.Add(1)
	}
	return !d.closed
}

// waiting counts the clients that wait for messages of a queue, and those that come or
// go with change.
func (d *door) waiting(queue string, change int) int {
	d.waitsMu.Lock()
	defer d.waitsMu.Unlock()
	d.waits[queue] += change
	return d.waits[queue]
}

// settle returns when every send that was at the door before is in the ledger.
func (d *door) settle(ctx context.Context) error {
	// Who waits longest for the turn has it first.
	select {
	case d.turn <- struct{}{}:
		<-d.turn
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for a send that is under way: %w", ctx.Err())
	}
}

// ServeHTTP passes a request on. Where the emulator does not answer, neither does the
// door: the connection breaks.
func (l *life) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !l.door.enter() {
		panic(http.ErrAbortHandler)
	}
	defer l.door.passing.Done()
	body, err := readAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	said, err := l.pass(r, body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	maps.Copy(w.Header(), said.header)
	for _, ofConnection := range []string{"Connection", "Keep-Alive", "Transfer-Encoding", "Content-Length"} {
		w.Header().Del(ofConnection)
	}
	w.WriteHeader(said.status)
	_, _ = w.Write(said.body) // a client that has gone is no matter of ours
}

// reply is the emulator's, whole.
type reply struct {
	status int
	header http.Header
	body   []byte
}

// pass asks the emulator and notes what came of it. What has reached the emulator is
// waited for whether the client does or not, as SQS would do it all the same.
func (l *life) pass(r *http.Request, body []byte) (*reply, error) {
	d := l.door
	ctx, cancel := context.WithTimeout(d.ctx, passPatience)
	defer cancel()
	c, unread := callOf(r, body)
	if c.action == receive {
		d.waiting(c.queue(), +1)
		defer d.waiting(c.queue(), -1)
	}
	if c.alone() {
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
	said, err := d.serve(ctx, c, r, body)
	if !c.takes() {
		d.changes.Add(1)
	}
	if err != nil {
		if c.sends() {
			d.observe(c, nil, err) // it may have been accepted
		}
		return nil, err
	}
	if said.status != http.StatusOK {
		return said, nil
	}
	a, err := answerOf(c, said.body)
	d.receipts.note(c.queue(), a.Messages)
	d.observe(c, a, errors.Join(unread, err))
	select {
	case <-l.ended:
	case <-r.Context().Done():
	default:
		return said, nil
	}
	// Nobody is there to be given the messages. SQS would keep them back until their
	// visibility timeout is over, and a trial would wait for it.
	for _, m := range a.Messages {
		if err := d.client.reveal(ctx, c.QueueURL, m.ReceiptHandle, 0); err != nil {
			break // then it is as with SQS
		}
	}
	return nil, errGone
}

// ask has the emulator answer a request of a client.
func (d *door) ask(ctx context.Context, r *http.Request, body []byte) (*reply, error) {
	out, err := http.NewRequestWithContext(ctx, r.Method, endpoint(d.client.to)+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header = r.Header.Clone()
	out.Header.Del("Connection")
	out.Header.Del("Accept-Encoding") // we have to read the answer
	out.Host = r.Host                 // by which the emulator tells the URLs of queues
	response, err := d.through.Do(out)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	said, err := readAll(response.Body)
	return &reply{response.StatusCode, response.Header, said}, err
}

func readAll(r io.Reader) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(r, maxPassing+1))
	if err == nil && len(body) > maxPassing {
		err = errTooLong
	}
	return body, err
}

// newTransport makes connections that the emulator has not closed yet: it does after a
// minute without a request.
func newTransport() *http.Transport {
	return &http.Transport{MaxIdleConnsPerHost: 64, IdleConnTimeout: passPatience / 2, DisableCompression: true}
}
