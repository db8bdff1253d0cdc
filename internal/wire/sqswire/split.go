package sqswire

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxHeadBytes limits the total length of the HTTP start line and headers. Real servers have a lower limit.
	maxHeadBytes = 1 << 16
	// maxBodyBytes is the maximum length of an HTTP body. The value is far above the 1 MiB that SQS allows for all
	// messages of one request together.
	maxBodyBytes = 1 << 28
	// maxChunkLineBytes limits the length of the line before a chunk.
	maxChunkLineBytes = 1 << 10

	lineEnd = "\r\n"
)

var (
	errTLS             = errors.New("sqs: the connection is in TLS, which cannot be read; use an endpoint that begins with http://")
	errNoContentLength = errors.New("sqs: a response that ends with its connection cannot be followed")
)

// httpHead is the start line and the headers of an HTTP message.
type httpHead struct {
	headLength int           // in bytes; 0 until the start line and all headers have arrived
	bodyLength int           // the length of the body; -1 when it comes in chunks
	request    *http.Request // nil for a response, which uses the fields status and header instead
	status     int
	header     http.Header
}

// parseHTTPHead parses the HTTP start line and headers at the start of p. It keeps no reference to p.
func parseHTTPHead(dir frame.Direction, p []byte) (h httpHead, err error) {
	if len(p) > 0 && p[0] == 0x16 { // a TLS handshake
		return h, errTLS
	}
	end := bytes.Index(p[:min(len(p), maxHeadBytes)], []byte(lineEnd+lineEnd))
	if end < 0 {
		if len(p) >= maxHeadBytes {
			return h, fmt.Errorf("sqs: %.20q begins no HTTP message", p)
		}
		return h, nil
	}
	size := end + 2*len(lineEnd)
	in := bufio.NewReaderSize(bytes.NewReader(p[:size]), min(size, 1<<12))
	var length int64
	var chunks bool
	if dir == frame.FromClient {
		if h.request, err = http.ReadRequest(in); err != nil {
			return httpHead{}, fmt.Errorf("sqs: read a request: %w", err)
		}
		if h.request.ProtoMajor != 1 || h.request.Method == http.MethodHead || h.request.Method == http.MethodConnect {
			return httpHead{}, fmt.Errorf("sqs: a request %s of %s cannot be followed", h.request.Method, h.request.Proto)
		}
		length, chunks = h.request.ContentLength, len(h.request.TransferEncoding) > 0
	} else {
		r, err := http.ReadResponse(in, nil)
		if err != nil {
			return httpHead{}, fmt.Errorf("sqs: read a response: %w", err)
		}
		_ = r.Body.Close() // the reader ends after the head, so there is no body to read
		length, chunks = r.ContentLength, len(r.TransferEncoding) > 0
		if length < 0 && !chunks || r.StatusCode == http.StatusSwitchingProtocols {
			return httpHead{}, errNoContentLength
		}
		h.status, h.header = r.StatusCode, r.Header
	}
	if length > maxBodyBytes {
		return httpHead{}, fmt.Errorf("sqs: a body of %d bytes is none of SQS", length)
	}
	if h.headLength, h.bodyLength = size, int(length); chunks {
		h.bodyLength = -1
	}
	return h, nil
}

// findFirstChunk finds the first HTTP chunk in p. The result n is the chunk's total length, or 0 if p is too short. The
// chunk's data is p[from:to], which is empty for the last chunk.
func findFirstChunk(p []byte) (n, from, to int, err error) {
	end := bytes.Index(p[:min(len(p), maxChunkLineBytes)], []byte(lineEnd))
	if end < 0 {
		if len(p) >= maxChunkLineBytes {
			return 0, 0, 0, fmt.Errorf("sqs: %.20q begins no chunk", p)
		}
		return 0, 0, 0, nil
	}
	digits, _, _ := bytes.Cut(p[:end], []byte(";"))
	size, err := strconv.ParseUint(string(bytes.TrimSpace(digits)), 16, 31)
	if err != nil || size > maxBodyBytes {
		return 0, 0, 0, fmt.Errorf("sqs: %.20q begins no chunk", p)
	}
	from = end + len(lineEnd)
	if size > 0 {
		to = from + int(size)
		return to + len(lineEnd), from, to, nil
	}
	// Trailers may follow the last chunk, and then an empty line.
	if bytes.HasPrefix(p[from:], []byte(lineEnd)) {
		return from + len(lineEnd), from, from, nil
	}
	rest := p[end:min(len(p), end+maxHeadBytes)]
	if last := bytes.Index(rest, []byte(lineEnd+lineEnd)); last >= 0 {
		return end + last + 2*len(lineEnd), from, from, nil
	}
	if len(rest) == maxHeadBytes {
		return 0, 0, 0, errors.New("sqs: what stands behind a body does not end")
	}
	return 0, 0, 0, nil
}

// Split finds the end of the first message in p. For a chunked message, the head and each chunk are frames of
// their own.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	if c.chunkedMessageByDirection[dir].inProgress {
		n, _, _, err := findFirstChunk(p)
		return n, c.stopRewritingOnError(dir, err)
	}
	h, err := parseHTTPHead(dir, p)
	if err != nil || h.headLength == 0 {
		return 0, c.stopRewritingOnError(dir, err)
	}
	return h.headLength + max(h.bodyLength, 0), nil
}
