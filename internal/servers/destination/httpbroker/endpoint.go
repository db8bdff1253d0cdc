// Package httpbroker gives a job an HTTP endpoint in place of a broker. The endpoint is a server in the harness's own
// process. Its log holds the requests that it has accepted, in the order in which their bodies were complete.
package httpbroker

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/httpwire"
)

// defaultPath is the path that a target is given if its manifest names none.
const defaultPath = "/events"

// Endpoint is the job's destination.
type Endpoint struct {
	broker.Base

	mu      sync.Mutex
	streams []*Stream // the streams that are not dropped; the newest gets the new connections
}

// streamKey is the key of a connection's stream in the context of its requests.
type streamKey struct{}

// Start opens the endpoint on a loopback port. The caller must close it.
func Start(ctx context.Context, o server.Options) (*Endpoint, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("open the HTTP endpoint: %w", err)
	}
	e := &Endpoint{Base: broker.NewBase(brokers.HTTP, o)}
	s := &http.Server{
		// A connection keeps its stream, so that a late request of one trial cannot reach the log of the next.
		ConnContext: func(ctx context.Context, _ net.Conn) context.Context {
			return context.WithValue(ctx, streamKey{}, e.newestStream())
		},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Context().Value(streamKey{}).(*Stream).serve(w, r)
		}),
		ErrorLog: log.New(io.Discard, "", 0), // faults break connections all the time
	}
	go func() { _ = s.Serve(listener) }() // Serve ends with an error when the server is closed
	e.ServerAddr, e.ServerVersion, e.Managed = listener.Addr().String(), "1.1", broker.InProcess{Stop: s.Close}
	return e, nil
}

// newestStream returns the stream of the current trial. Between two trials it returns a stream that nobody reads.
func (e *Endpoint) newestStream() *Stream {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.streams) == 0 {
		return &Stream{endpoint: e, eventAnswer: eventAnswerOf(broker.Layout{})}
	}
	return e.streams[len(e.streams)-1]
}

// Codec implements [broker.Broker].
func (e *Endpoint) Codec() func() frame.Conversation {
	return func() frame.Conversation { return httpwire.New(e.newestStream().paths) }
}

// URL returns the endpoint's URL without a proxy: http://host:port.
func (e *Endpoint) URL() string { return "http://" + e.Addr() }

// Close closes the endpoint and its connections.
func (e *Endpoint) Close() error { return e.Stop() }

// Stream holds the requests that the endpoint has accepted in one trial.
type Stream struct {
	broker.Names
	broker.AcceptedLog
	endpoint *Endpoint
	// paths are the patterns of the layout. Without any, every path counts.
	paths []string
	// eventAnswer is the answer to an event if the target has no consumer.
	eventAnswer broker.Answer
	// consumer is nil unless the target's consumer answers the requests.
	consumer atomic.Pointer[broker.ConsumerCall]
}

// NewStream returns an empty log, which gets the requests of all connections from now on.
func (e *Endpoint) NewStream(_ context.Context, l broker.Layout) (broker.Stream, error) {
	s := &Stream{Names: l.Topics, endpoint: e, paths: l.Topics, eventAnswer: eventAnswerOf(l)}
	if len(l.Topics) == 0 {
		s.Names = broker.Names{defaultPath, "/*"}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.streams = append(e.streams, s)
	return s, nil
}

// Address implements [broker.Stream]. The URL has no path and no login.
func (s *Stream) Address(addr string) broker.Address {
	return broker.Address{URL: "http://" + cmp.Or(addr, s.endpoint.Addr())}
}

// Drop implements [broker.Stream].
func (s *Stream) Drop(context.Context) error {
	e := s.endpoint
	e.mu.Lock()
	defer e.mu.Unlock()
	e.streams = slices.DeleteFunc(e.streams, func(other *Stream) bool { return other == s })
	return nil
}
