package http1

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"regexp"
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
	heldFrames         []byte      // the first frames of a request
	headBeforeBody     *Head       // the head of a request whose body is the next frame
	owesContinue       bool        // the client waits for 100 Continue
}

// Split finds the end of the first frame in p, as [frame.Conversation] describes. A frame is a message. Of a chunked
// message, the head and each chunk are frames of their own. So are the head and the body of a request that
// waits for 100 Continue.
func (r *Reader) Split(dir frame.Direction, p []byte) (int, error) {
	if r.chunkedByDirection[dir] != nil {
		n, _, _, err := FindFirstChunk(p)
		return n, err
	}
	if dir == frame.FromClient && r.headBeforeBody != nil {
		return r.headBeforeBody.BodyLength, nil
	}
	h, err := r.parseHead(dir, p)
	if h.waitsForContinue() {
		return h.Length, err
	}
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
		r.pendingMethods, r.owesContinue = append(r.pendingMethods, m.Request.Method), false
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
	if h := r.headBeforeBody; dir == frame.FromClient && h != nil {
		r.headBeforeBody = nil
		return &Message{Head: *h, Body: f, IsTruncated: len(f) < h.BodyLength}, nil
	}
	h, err := r.parseHead(dir, f)
	r.owesContinue = r.owesContinue || h.waitsForContinue()
	switch {
	case err != nil:
		return nil, err
	case h.Length == 0:
		return nil, fmt.Errorf("%.20q is no whole message", f)
	case h.BodyLength < 0:
		r.chunkedByDirection[dir] = &Message{Head: h}
		return nil, nil
	case h.waitsForContinue():
		r.headBeforeBody = new(h)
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

// expectPattern matches the header with which a client asks for 100 Continue.
var expectPattern = regexp.MustCompile(`(?im)^expect:[ \t]*100-continue[ \t]*\r?\n`)

// JoinRequest is given the client's latest frame. It keeps back the frames of a request that has several, and returns them
// all with the last one, so that the head can still be changed when the body is known. It returns any other frame as it is.
func (r *Reader) JoinRequest(f []byte) []byte {
	if r.chunkedByDirection[frame.FromClient] != nil || r.headBeforeBody != nil {
		if r.heldFrames == nil { // the server would send a second 100 Continue
			f = expectPattern.ReplaceAll(f, nil)
		}
		r.heldFrames = append(r.heldFrames, f...)
		return nil
	}
	if r.heldFrames != nil {
		f, r.heldFrames = append(r.heldFrames, f...), nil
	}
	return f
}

// OwesContinue reports whether the client waits for the result of [Reader.TakeContinue].
func (r *Reader) OwesContinue() bool { return r.owesContinue }

// TakeContinue returns the answer 100 Continue if it is due in that direction, and otherwise nil. The server cannot send
// it, because [Reader.JoinRequest] keeps back the head. It comes after the responses to all earlier requests.
func (r *Reader) TakeContinue(dir frame.Direction) []byte {
	if dir == frame.FromClient || !r.owesContinue || len(r.pendingMethods) > 0 {
		return nil
	}
	r.owesContinue = false
	return []byte("HTTP/1.1 100 Continue" + LineEnd + LineEnd)
}

// WithHeader returns a copy of a message with one more header.
func WithHeader(message []byte, name, value string) []byte {
	startLine, rest, _ := bytes.Cut(message, []byte("\n"))
	return slices.Concat(startLine, []byte("\n"+name+": "+value+LineEnd), rest)
}
