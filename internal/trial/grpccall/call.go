// Package grpccall calls a unary gRPC method of a server without TLS. The messages are JSON. The method's types come
// from a .proto file, or from the server's reflection service.
package grpccall

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/dynamicpb"
)

// Request is one call.
type Request struct {
	// Addr is the server's host and port, as the call names them. Dial connects to the server.
	Addr string
	Dial func(context.Context) (net.Conn, error)
	// Method is the service's full name, a slash and the method's name.
	Method string
	// ProtoFile is the path of the file that declares the method, or "" to ask the server.
	ProtoFile string
	Metadata  map[string]string
	// JSON is the message. An empty text stands for an empty message.
	JSON string
}

// Response is the server's answer.
type Response struct {
	// Code is the status code, which is 0 for success.
	Code int
	// Metadata holds the headers and the trailers.
	Metadata map[string][]string
	// Body is the message as JSON, or the status's message if Code is not 0.
	Body []byte
}

// NotSentError says that the method was not called. After any other error, the server may have executed the call.
type NotSentError struct{ Why, Fix string }

func (e *NotSentError) Error() string { return e.Why }

// Caller makes calls, and remembers the types of each method. The zero value is ready, and is safe for concurrent use.
type Caller struct{ methods sync.Map }

// Call calls the method once, on a connection of its own.
func (c *Caller) Call(ctx context.Context, r Request) (Response, error) {
	var wasDialed atomic.Bool
	var watcher trailerWatcher
	conn, err := grpc.NewClient("passthrough:///"+r.Addr, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(), grpc.WithStatsHandler(&watcher),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			if wasDialed.Swap(true) { // the library would send the call again, perhaps to the server's next process
				return nil, errors.New("the connection was closed")
			}
			return r.Dial(ctx)
		}))
	if err != nil {
		return Response{}, &NotSentError{Why: err.Error()}
	}
	defer func() { _ = conn.Close() }()
	ctx = metadata.NewOutgoingContext(ctx, metadata.New(r.Metadata))
	m, err := c.findMethod(ctx, conn, r)
	if err != nil {
		return Response{}, err
	}
	in, out := dynamicpb.NewMessage(m.Input()), dynamicpb.NewMessage(m.Output())
	if err := (protojson.UnmarshalOptions{Resolver: m.types}).Unmarshal([]byte(cmp.Or(strings.TrimSpace(r.JSON), "{}")), in); err != nil {
		// The library varies the spaces in its errors on purpose.
		why := strings.TrimPrefix(strings.Join(strings.Fields(err.Error()), " "), "proto: ")
		return Response{}, &NotSentError{fmt.Sprintf("its body is no %s: %s", m.Input().FullName(), why), "write JSON with these fields: " + fieldNames(m.Input())}
	}
	var header, trailer metadata.MD
	watcher.method.Store("/" + r.Method)
	err = conn.Invoke(ctx, "/"+r.Method, in, out, grpc.Header(&header), grpc.Trailer(&trailer))
	response := Response{Code: int(status.Code(err)), Metadata: metadata.Join(header, trailer), Body: []byte(status.Convert(err).Message())}
	switch {
	case err != nil && !watcher.hasSeenTrailer.Load():
		return Response{}, cmp.Or(ctx.Err(), errors.New(string(response.Body)))
	case err != nil:
		return response, nil
	}
	text, err := protojson.MarshalOptions{Resolver: m.types}.Marshal(out)
	var body bytes.Buffer
	if err = cmp.Or(err, json.Compact(&body, text)); err != nil {
		return Response{}, fmt.Errorf("the response cannot be written as JSON: %w", err)
	}
	response.Body = body.Bytes()
	return response, nil
}

// trailerWatcher notices whether the server has ended the call of one method. The status does not show that, because
// the library reports a broken connection with a code that a server may send too.
type trailerWatcher struct {
	method         atomic.Value
	hasSeenTrailer atomic.Bool
}

type isWatchedKey struct{}

func (w *trailerWatcher) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	return context.WithValue(ctx, isWatchedKey{}, w.method.Load() == info.FullMethodName)
}

func (w *trailerWatcher) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if _, isTrailer := event.(*stats.InTrailer); isTrailer && ctx.Value(isWatchedKey{}) == true {
		w.hasSeenTrailer.Store(true)
	}
}

func (*trailerWatcher) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

func (*trailerWatcher) HandleConn(context.Context, stats.ConnStats) {}

// CodeName returns a status code's name as the specification spells it, such as NOT_FOUND.
func CodeName(code int) string {
	names := strings.Fields(`OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED
		FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED`)
	if code < 0 || code >= len(names) {
		return "no standard code"
	}
	return names[code]
}
