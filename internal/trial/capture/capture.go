// Package capture is the reverse proxy of init --record. It keeps the requests and their answers in memory only.
//
// A request may be the first to show that the service lacks a server or a table. That request then waits while init starts
// the service again, and while the proxy repeats the earlier ones on the new database. Its client sees only a slow answer.
package capture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/grpcwire"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
)

// maxRequestBytes limits a request's body, which is held in memory so that it can be sent again.
const maxRequestBytes = har.MaxBytes / 2

var errTooLarge = fmt.Errorf("a recording takes no request of more than %d MiB", maxRequestBytes>>20)

// Refusal says what a client has done whose request could not be passed on, without a subject. It is "" if there was none.
func (p *Proxy) Refusal() string {
	if p.hasRefused.Load() {
		return "has sent too large a request: " + errTooLarge.Error()
	}
	return ""
}

// Service is one start of the user's service.
type Service interface {
	// Dial connects to the service. The proxy reaches nothing else, whatever host a request names.
	Dial(context.Context) (net.Conn, error)
	// DialLike connects a test command to the database or the broker that takes the place of the one which it has dialed.
	DialLike(context.Context, isolate.Attempt) (net.Conn, error)
	// CountChanges returns a number that grows with each commit and each message.
	CountChanges() int
	// Watch calls send, which fills in the status, or leaves it 0 if no answer came. If the start ends before Watch returns,
	// the next start gets the request. After send, the exchange also has the body of an answer in JSON.
	Watch(ctx context.Context, x *har.Exchange, send func())
}

// Proxy passes requests on to a service, and records them.
type Proxy struct {
	Port       int
	server     *http.Server
	serving    sync.WaitGroup
	hasRefused atomic.Bool
	usedPort   atomic.Int64
	// network is that of [Proxy.StartCommand], or nil.
	network *isolate.Namespace

	mu           sync.Mutex
	ports        []int
	current      *start
	log          exchangeLog
	lastAnswerAt time.Time
	// renewals lead from the values that clients have got from earlier starts to those of the current one.
	renewals []*har.Renewals
}

// start is a service with its lifetime.
type start struct {
	Service
	ctx context.Context
	// hasGotWrite ends the time in which a 503 means that the service is still starting.
	hasGotWrite atomic.Bool
}

// send waits for a service that listens before it has reached its own parts. Its owner sends no request that early.
func (s *start) send(ctx context.Context, x *har.Exchange) (*http.Response, error) {
	const pause, maxTries = 200 * time.Millisecond, 25
	isEarly := x.IsWrite() && !s.hasGotWrite.Swap(true)
	for tries := 1; ; tries++ {
		before := s.CountChanges()
		response, err := send(ctx, s, x)
		isTurnedAway := err == nil && x.Status == http.StatusServiceUnavailable && s.CountChanges() == before
		if !isEarly || !isTurnedAway || tries == maxTries {
			return response, err
		}
		if err := errors.Join(response.Body.Close(), wait.Sleep(ctx, pause)); err != nil {
			return nil, err
		}
	}
}

// RoundTrip gives the request to one start after another, until one has outlived it.
func (p *Proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	sent, stream, err := readRequest(r)
	if err != nil {
		p.hasRefused.CompareAndSwap(false, errors.Is(err, errTooLarge))
		return nil, err
	}
	if stream != nil {
		return p.passOn(r, stream)
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ok {
		p.usedPort.Store(int64(local.Port))
	}
	sent.Pause = p.timeSinceAnswer()
	for {
		s, renewals, err := p.awaitStart(r.Context())
		if err != nil {
			return nil, err
		}
		x := sent
		for _, later := range renewals {
			x = later.Apply(x)
		}
		ctx, cancel := context.WithCancel(s.ctx)
		context.AfterFunc(r.Context(), cancel)
		var response *http.Response
		err = errors.New("the request was not passed on")
		s.Watch(s.ctx, &x, func() { response, err = s.send(ctx, &x) }) //nolint:bodyclose // the caller closes it, or else the context does
		if p.keep(s, &x, response) {
			return response, err
		}
	}
}

// passOn serves a gRPC call that is not recorded.
func (p *Proxy) passOn(r *http.Request, body io.Reader) (*http.Response, error) {
	s, _, err := p.awaitStart(r.Context())
	if err != nil {
		return nil, err
	}
	r.URL.Scheme, r.URL.Host, r.Body = "http", "localhost", io.NopCloser(body)
	response, err := grpcwire.TransportFor(r, s.Dial).RoundTrip(r)
	if err == nil {
		grpcwire.MoveStatusToTrailer(response)
	}
	return response, err
}

func (p *Proxy) timeSinceAnswer() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lastAnswerAt.IsZero() {
		return 0
	}
	return time.Since(p.lastAnswerAt)
}

// readRequest returns a stream in place of the body of a gRPC call that is not recorded.
func readRequest(r *http.Request) (x har.Exchange, stream io.Reader, err error) {
	x = har.Exchange{Method: r.Method, Host: r.Host, URI: r.URL.RequestURI(), Header: r.Header}
	if !strings.HasPrefix(x.URI, "/") {
		return x, nil, errors.New("the request has no path")
	}
	switch isCall := grpcwire.IsCall(r.Header); {
	case r.Body == nil:
	case isCall && grpcwire.IsAboutServer(x.URI):
		stream = r.Body
	case isCall:
		x.Header.Del("Grpc-Timeout") // a trial waits as long as for any other answer
		x.Body, stream, err = grpcwire.ReadRequest(r.Body)
	default:
		x.Body, err = io.ReadAll(io.LimitReader(r.Body, maxRequestBytes+1))
	}
	if len(x.Body) > maxRequestBytes {
		return x, nil, errTooLarge
	}
	return x, stream, err
}

func (p *Proxy) awaitStart(ctx context.Context) (*start, []*har.Renewals, error) {
	for {
		p.mu.Lock()
		s, renewals := p.current, p.renewals
		p.mu.Unlock()
		if s != nil && s.ctx.Err() == nil {
			return s, renewals, nil
		}
		if err := wait.Sleep(ctx, 20*time.Millisecond); err != nil {
			return nil, nil, err
		}
	}
}

func send(ctx context.Context, s Service, x *har.Exchange) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, x.Method, "http://localhost"+x.URI, bytes.NewReader(x.Body))
	if err != nil {
		return nil, err
	}
	r.Host, r.Header = x.Host, http.Header{"User-Agent": {""}} // otherwise net/http adds its own
	maps.Copy(r.Header, x.Header)
	response, err := grpcwire.TransportFor(r, s.Dial).RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if grpcwire.IsCall(r.Header) {
		if err := readAnswerToCall(response, x); err != nil {
			return nil, err
		}
		return response, nil
	}
	x.Status, x.Answer.Header = response.StatusCode, response.Header.Clone()
	if isJSON(response) {
		x.Answer.Body, _ = io.ReadAll(io.LimitReader(response.Body, har.MaxAnswerBytes+1)) // the client's read gets the error again
		response.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(bytes.NewReader(x.Answer.Body), response.Body), response.Body}
	}
	return response, nil
}

func readAnswerToCall(response *http.Response, x *har.Exchange) error {
	answer, err := grpcwire.ReadAnswer(response)
	if err != nil {
		return errors.Join(err, response.Body.Close())
	}
	x.Status, x.Answer.Header = answer.Status, answer.Header
	grpcwire.MoveStatusToTrailer(response)
	response.Body = struct {
		io.Reader
		io.Closer
	}{answer.Body, response.Body}
	return nil
}

var (
	assetType  = lazyregexp.New(`^(image|font|audio|video)/|css|javascript|wasm|font-|octet-stream|event-stream`)
	jsonType   = lazyregexp.New(`(?i)[/+]json *(;|$)`)
	streamType = lazyregexp.New(`event-stream|stream\+|stream=`)
)

func isJSON(r *http.Response) bool {
	kind := r.Header.Get("Content-Type")
	return r.StatusCode >= http.StatusOK && jsonType.MatchString(kind) && !streamType.MatchString(kind)
}

// IsAsset reports whether a request has fetched a static file or a stream, from which no later request takes a value.
func IsAsset(x har.Exchange) bool {
	answer := http.Header(x.Answer.Header)
	return !x.MayWrite() && answer.Get("Set-Cookie") == "" && assetType.MatchString(answer.Get("Content-Type"))
}

// keep records an exchange before its client sees the answer, so it comes before all that depend on it. It reports whether the
// start still lasts.
func (p *Proxy) keep(s *start, x *har.Exchange, response *http.Response) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	p.lastAnswerAt = time.Now()
	if isKept := x.Status >= http.StatusOK && !IsAsset(*x) && p.log.add(x); isKept && !isJSON(response) {
		response.Body = &recordedBody{response.Body, p, x}
	}
	return true
}
