// Package grpcwire lets the code for HTTP requests carry a unary gRPC call as its bytes, without the types of its messages.
package grpcwire

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
)

const statusHeader = "Grpc-Status"

// IsCall is false for gRPC-Web, which is plain HTTP/1.
func IsCall(header http.Header) bool {
	kind := header.Get("Content-Type")
	return kind == "application/grpc" || strings.HasPrefix(kind, "application/grpc+")
}

// IsAboutServer is true for the calls of reflection and of health checks.
func IsAboutServer(path string) bool {
	return strings.HasPrefix(path, "/grpc.reflection.") || strings.HasPrefix(path, "/grpc.health.")
}

// TransportFor returns one for a single request, so that net/http never repeats that by itself.
func TransportFor(r *http.Request, dial func(context.Context) (net.Conn, error)) *http.Transport {
	t := &http.Transport{
		DialContext:       func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		DisableKeepAlives: true, DisableCompression: true,
	}
	if IsCall(r.Header) {
		t.Protocols = new(http.Protocols)
		t.Protocols.SetUnencryptedHTTP2(true)
		r.GetBody = nil // HTTP/2 would send a refused stream again
	}
	return t
}

// ReadRequest returns the only message of a body. For a stream it returns a reader of the whole body instead.
func ReadRequest(body io.Reader) (message []byte, stream io.Reader, err error) {
	next := bufio.NewReader(body)
	if rest, isLate := awaitByte(next); isLate {
		return nil, rest, nil
	}
	return readUnary(next)
}

// readUnary is like [ReadRequest], but waits for the first message. Only a stream stays open after it.
func readUnary(next *bufio.Reader) (message []byte, stream io.Reader, err error) {
	const prefixBytes, maxBytes = 5, 32 << 20
	message = make([]byte, prefixBytes)
	if _, err := io.ReadFull(next, message); errors.Is(err, io.EOF) {
		return nil, nil, nil
	} else if err != nil {
		return nil, nil, err
	}
	size := int64(binary.BigEndian.Uint32(message[1:]))
	if size > maxBytes {
		return nil, nil, fmt.Errorf("a message has more than %d MiB", maxBytes>>20)
	}
	whole := bytes.NewBuffer(message)
	if _, err := io.CopyN(whole, next, size); err != nil {
		return nil, nil, err
	}
	rest, isLate := awaitByte(next)
	if !isLate && next.Buffered() == 0 {
		_, err := io.Copy(io.Discard, next) // this finds the end again, or the error
		return whole.Bytes(), nil, err
	}
	return nil, io.MultiReader(whole, rest), nil
}

// awaitByte returns when the reader has a byte or has ended, or else after a while. Only rest may then be read.
func awaitByte(r *bufio.Reader) (rest io.Reader, isLate bool) {
	const patience = 2 * time.Second
	peeked := make(chan struct{})
	go func() {
		defer close(peeked)
		_, _ = r.Peek(1) // the next read gets the error again
	}()
	select {
	case <-peeked:
		return r, false
	case <-time.After(patience):
		return laterReader{r, peeked}, true
	}
}

type laterReader struct {
	io.Reader
	isFree <-chan struct{}
}

func (r laterReader) Read(p []byte) (int, error) {
	<-r.isFree
	return r.Reader.Read(p)
}

// CodeIn returns the status of an answer whose trailers are among its headers.
func CodeIn(header http.Header) (_ codes.Code, hasCode bool) {
	code, err := strconv.ParseUint(header.Get(statusHeader), 10, 32)
	return codes.Code(code), err == nil
}

// Answer is that to a call. A stream of the server counts as a success.
type Answer struct {
	// Status is the HTTP status that means the same as the call's.
	Status int
	// Header has the trailers too.
	Header http.Header
	// Body replaces that of the response.
	Body io.Reader
}

// ReadAnswer reads up to the status, which comes last.
func ReadAnswer(r *http.Response) (Answer, error) {
	header := r.Header.Clone()
	message, stream, err := readUnary(bufio.NewReader(r.Body))
	if err != nil || stream != nil {
		return Answer{r.StatusCode, header, stream}, err
	}
	maps.Copy(header, r.Trailer)
	code, hasCode := CodeIn(header)
	if !hasCode && r.StatusCode == http.StatusOK {
		return Answer{}, errors.New("the answer has no gRPC status")
	} else if !hasCode {
		return Answer{r.StatusCode, header, bytes.NewReader(message)}, nil
	}
	return Answer{httpStatusOf(code), header, bytes.NewReader(message)}, nil
}

func httpStatusOf(code codes.Code) int {
	statusByCode := map[codes.Code]int{
		codes.OK: http.StatusOK, codes.InvalidArgument: http.StatusBadRequest, codes.FailedPrecondition: http.StatusBadRequest, codes.OutOfRange: http.StatusBadRequest,
		codes.NotFound: http.StatusNotFound, codes.AlreadyExists: http.StatusConflict, codes.Aborted: http.StatusConflict,
		codes.PermissionDenied: http.StatusForbidden, codes.Unauthenticated: http.StatusUnauthorized, codes.ResourceExhausted: http.StatusTooManyRequests,
		codes.Unimplemented: http.StatusNotImplemented, codes.Unavailable: http.StatusServiceUnavailable, codes.DeadlineExceeded: http.StatusGatewayTimeout,
	}
	return cmp.Or(statusByCode[code], http.StatusInternalServerError)
}

// MoveStatusToTrailer is for an answer without a message. A proxy sends its headers at once, and a client needs the status at the end.
func MoveStatusToTrailer(r *http.Response) {
	for _, name := range []string{statusHeader, "Grpc-Message", "Grpc-Status-Details-Bin"} {
		if values, isSent := r.Header[name]; isSent {
			if r.Trailer == nil {
				r.Trailer = http.Header{}
			}
			r.Trailer[name] = values
			r.Header.Del(name)
		}
	}
}
