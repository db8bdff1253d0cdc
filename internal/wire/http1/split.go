// Package http1 splits the traffic of one HTTP/1.1 connection into messages, for the codecs of the protocols that run
// over HTTP. It follows RFC 9112: responses come in the order of the requests, and a body either has a Content-Length
// or comes in chunks. The package does no I/O.
package http1

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// MaxHeadBytes limits the total length of the start line and the headers. Most servers have a lower limit.
	MaxHeadBytes = 1 << 16
	// MaxBodyBytes is the maximum length of a body.
	MaxBodyBytes = 1 << 28
	// MaxChunkLineBytes limits the length of the line before a chunk.
	MaxChunkLineBytes = 1 << 10

	// LineEnd ends each line of a head.
	LineEnd = "\r\n"

	tlsHandshakeByte = 0x16
)

var (
	errTunnel          = errors.New("the client asks for a tunnel; give it this address as its endpoint, and not as its proxy")
	errTLS             = errors.New("the client uses TLS, which the proxy has not offered")
	errHTTP2           = errors.New("the connection is in HTTP/2 (h2c), which cannot be followed; let the client use HTTP/1.1")
	errNoContentLength = errors.New("a response that ends with its connection cannot be followed")
)

// Head is the start line and the headers of a message.
type Head struct {
	// Length is the head's length in bytes. It is 0 until the start line and all headers have arrived.
	Length int
	// BodyLength is -1 if the body comes in chunks.
	BodyLength int
	// Request is nil for a response, which has Status and Header instead. The request has no body.
	Request *http.Request
	Status  int
	Header  http.Header
}

// waitsForContinue reports whether the client sends the body of its request only after the answer 100 Continue.
func (h Head) waitsForContinue() bool {
	return h.Request != nil && h.BodyLength != 0 && h.Request.ProtoMinor > 0 && strings.EqualFold(h.Request.Header.Get("Expect"), "100-continue")
}

// ParseHead parses the head at the start of p. It keeps no reference to p. A response must not be one to a HEAD request.
func ParseHead(dir frame.Direction, p []byte) (Head, error) { return parseHead(dir, p, http.MethodGet) }

// parseHead is given the method of the request that a response answers, because a response to HEAD states a length and
// has no body.
func parseHead(dir frame.Direction, p []byte, method string) (h Head, err error) {
	if len(p) > 0 && p[0] == tlsHandshakeByte {
		return h, errTLS
	}
	end := bytes.Index(p[:min(len(p), MaxHeadBytes)], []byte(LineEnd+LineEnd))
	if end < 0 {
		if len(p) >= MaxHeadBytes {
			return h, fmt.Errorf("%.20q begins no HTTP message", p)
		}
		return h, nil
	}
	size := end + 2*len(LineEnd)
	in := bufio.NewReaderSize(bytes.NewReader(p[:size]), min(size, 1<<12))
	var length int64
	var chunks bool
	if dir == frame.FromClient {
		switch h.Request, err = http.ReadRequest(in); {
		case err != nil:
			return Head{}, fmt.Errorf("read a request: %w", err)
		case h.Request.ProtoMajor != 1:
			return Head{}, errHTTP2
		case h.Request.Method == http.MethodConnect: // a client asks its proxy for a tunnel to an https:// address
			return Head{}, errTunnel
		}
		length, chunks = h.Request.ContentLength, len(h.Request.TransferEncoding) > 0
	} else {
		r, err := http.ReadResponse(in, nil)
		if err != nil {
			return Head{}, fmt.Errorf("read a response: %w", err)
		}
		_ = r.Body.Close() // the reader ends after the head, so there is no body to read
		if method != http.MethodHead {
			length, chunks = r.ContentLength, len(r.TransferEncoding) > 0
		}
		if length < 0 && !chunks || r.StatusCode == http.StatusSwitchingProtocols {
			return Head{}, errNoContentLength
		}
		h.Status, h.Header = r.StatusCode, r.Header
	}
	if length > MaxBodyBytes {
		return Head{}, fmt.Errorf("a body of %d bytes is too long to be followed", length)
	}
	if h.Length, h.BodyLength = size, int(length); chunks {
		h.BodyLength = -1
	}
	return h, nil
}

// FindFirstChunk finds the first chunk in p. The result n is the chunk's total length, or 0 if p is too short. The
// chunk's data is p[from:to], which is empty for the last chunk.
func FindFirstChunk(p []byte) (n, from, to int, err error) {
	end := bytes.Index(p[:min(len(p), MaxChunkLineBytes)], []byte(LineEnd))
	if end < 0 {
		if len(p) >= MaxChunkLineBytes {
			return 0, 0, 0, fmt.Errorf("%.20q begins no chunk", p)
		}
		return 0, 0, 0, nil
	}
	digits, _, _ := bytes.Cut(p[:end], []byte(";"))
	size, err := strconv.ParseUint(string(bytes.TrimSpace(digits)), 16, 31)
	if err != nil || size > MaxBodyBytes {
		return 0, 0, 0, fmt.Errorf("%.20q begins no chunk", p)
	}
	from = end + len(LineEnd)
	if size > 0 {
		to = from + int(size)
		return to + len(LineEnd), from, to, nil
	}
	// Trailers may follow the last chunk, and then an empty line.
	if bytes.HasPrefix(p[from:], []byte(LineEnd)) {
		return from + len(LineEnd), from, from, nil
	}
	rest := p[end:min(len(p), end+MaxHeadBytes)]
	if last := bytes.Index(rest, []byte(LineEnd+LineEnd)); last >= 0 {
		return end + last + 2*len(LineEnd), from, from, nil
	}
	if len(rest) == MaxHeadBytes {
		return 0, 0, 0, errors.New("what stands behind a body does not end")
	}
	return 0, 0, 0, nil
}
