package http1

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// MaxPendingRequests is the maximum number of requests that wait for a response. Real clients send one request at a time.
const MaxPendingRequests = 1 << 10

// Message is a request, or a final response.
type Message struct {
	Head
	// Body may point into the frame that completed the message.
	Body []byte
	// IsTruncated means that Body is only the start of a message that is longer than [frame.MaxRead].
	IsTruncated bool
}

// Library returns the name of the client library that sent a request.
func (m *Message) Library() string {
	library, _, _ := strings.Cut(m.Request.UserAgent(), "/")
	return frame.OneLine(library, frame.MaxClientNameBytes)
}

// Reader puts the messages of one connection together. The zero value is ready to use.
type Reader struct {
	chunkedByDirection [2]*Message // the message whose chunks are arriving, or nil
	pendingMethods     []string    // the methods of the requests that wait for a response
	heldChunks         []byte      // the first frames of a chunked request
}

// Split finds the end of the first frame in p, as [frame.Conversation] describes. A frame is a message. Of a chunked
// message, the head and each chunk are frames of their own.
func (r *Reader) Split(dir frame.Direction, p []byte) (int, error) {
	if r.chunkedByDirection[dir] != nil {
		n, _, _, err := FindFirstChunk(p)
		return n, err
	}
	h, err := r.parseHead(dir, p)
	return h.Length + max(h.BodyLength, 0), err
}

func (r *Reader) parseHead(dir frame.Direction, p []byte) (Head, error) {
	if len(r.pendingMethods) == 0 {
		return ParseHead(dir, p)
	}
	return parseHead(dir, p, r.pendingMethods[0])
}

// Read returns the message that the frame completes. It returns nil for any other frame, and for an interim response
// such as 100 Continue. A response answers the oldest request that has had none.
func (r *Reader) Read(dir frame.Direction, f []byte) (*Message, error) {
	m, err := r.readFrame(dir, f)
	switch {
	case m == nil:
		return nil, err
	case m.Request != nil && len(r.pendingMethods) >= MaxPendingRequests:
		return nil, fmt.Errorf("%d requests wait for a response", len(r.pendingMethods))
	case m.Request != nil:
		r.pendingMethods = append(r.pendingMethods, m.Request.Method)
	case m.Status < http.StatusOK:
		return nil, nil
	case len(r.pendingMethods) == 0:
		return nil, errors.New("no request waits for a response")
	default:
		r.pendingMethods = slices.Delete(r.pendingMethods, 0, 1)
	}
	return m, nil
}

func (r *Reader) readFrame(dir frame.Direction, f []byte) (*Message, error) {
	if r.chunkedByDirection[dir] != nil {
		return r.readChunk(dir, f)
	}
	switch h, err := r.parseHead(dir, f); {
	case err != nil:
		return nil, err
	case h.Length == 0:
		return nil, fmt.Errorf("%.20q is no whole message", f)
	case h.BodyLength < 0:
		r.chunkedByDirection[dir] = &Message{Head: h}
		return nil, nil
	default:
		return &Message{Head: h, Body: f[h.Length:], IsTruncated: len(f)-h.Length < h.BodyLength}, nil
	}
}

func (r *Reader) readChunk(dir frame.Direction, f []byte) (*Message, error) {
	n, from, to, err := FindFirstChunk(f)
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, fmt.Errorf("%.20q is no whole chunk", f)
	}
	m, data := r.chunkedByDirection[dir], f[from:min(to, len(f))]
	room := min(frame.MaxRead-len(m.Body), len(data))
	m.Body, m.IsTruncated = append(m.Body, data[:room]...), m.IsTruncated || room < to-from
	if to > from {
		return nil, nil
	}
	r.chunkedByDirection[dir] = nil
	return m, nil
}

// JoinRequest is given the client's latest frame. It keeps back the frames of a chunked request, and returns them all
// with the last one, so that the head can still be changed when the body is known. It returns any other frame as it is.
func (r *Reader) JoinRequest(f []byte) []byte {
	if m := r.chunkedByDirection[frame.FromClient]; m != nil && !m.WaitsForContinue() {
		r.heldChunks = append(r.heldChunks, f...)
		return nil
	}
	if r.heldChunks != nil {
		f, r.heldChunks = append(r.heldChunks, f...), nil
	}
	return f
}

// WithHeader returns a copy of a message with one more header.
func WithHeader(message []byte, name, value string) []byte {
	startLine, rest, _ := bytes.Cut(message, []byte("\n"))
	return slices.Concat(startLine, []byte("\n"+name+": "+value+LineEnd), rest)
}
