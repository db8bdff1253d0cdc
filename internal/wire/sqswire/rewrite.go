package sqswire

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"hash/crc32"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

// maxBufferedResponseBytes is the size of the largest response that the codec buffers completely. The limit is enough
// for 1000 queue URLs, which is the most that a server lists at once.
const maxBufferedResponseBytes = 1 << 22

// urlRewriter puts the proxy's address into the queue URLs in a server's responses. It processes the responses as
// they arrive, before [Conversation.Read] sees them.
type urlRewriter struct {
	proxyAddress string // the address at which clients reach the proxy
	undecodable  bool   // the connection cannot be decoded, and passes unchanged
	editor       frame.StreamEditor
}

// SetProxyAddress sets the address that replaces the server's address in queue URLs.
func (c *Conversation) SetProxyAddress(addr string) { c.urlRewriter.proxyAddress = addr }

// Rewrite changes the responses that contain the URL of a queue. The caller owns the returned bytes.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		return p
	}
	return c.urlRewriter.editor.Edit(p, c.urlRewriter.rewriteNextResponse)
}

// Rest returns the buffered start of an incomplete response.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir == frame.FromClient {
		return nil
	}
	return c.urlRewriter.editor.Flush()
}

// rewriteNextResponse checks the response at the start of p, and returns its length and its replacement, if any. It returns 0 if
// it needs more bytes.
func (r *urlRewriter) rewriteNextResponse(p []byte) (n int, changed []byte) {
	if r.undecodable || r.proxyAddress == "" {
		return len(p), nil
	}
	h, err := http1.ParseHead(frame.FromServer, p)
	switch {
	case err != nil:
		r.undecodable = true
		return len(p), nil
	case h.Length == 0:
		return 0, nil
	case h.BodyLength > maxBufferedResponseBytes:
		return h.Length + h.BodyLength, nil
	}
	body, n, err := readHTTPBody(h, p)
	// A chunked body has no known length until it ends, so check what has arrived.
	tooLong := h.BodyLength < 0 && (n > maxBufferedResponseBytes || n == 0 && len(p) > maxBufferedResponseBytes)
	if err != nil || tooLong {
		r.undecodable = true
		return len(p), nil
	}
	if n == 0 || h.Header.Get("Content-Encoding") != "" {
		return n, nil
	}
	if body = r.rewriteQueueURLs(body); body == nil {
		return n, nil
	}
	return n, replaceBody(p[:h.Length], body)
}

// readHTTPBody returns the body of the message at the start of p, and the length of the whole message. The length is 0
// until all of it has arrived.
func readHTTPBody(h http1.Head, p []byte) (body []byte, n int, err error) {
	if h.BodyLength >= 0 {
		if n = h.Length + h.BodyLength; n > len(p) {
			return nil, 0, nil
		}
		return p[h.Length:n], n, nil
	}
	for n = h.Length; ; {
		length, from, to, err := http1.FindFirstChunk(p[n:])
		if err != nil || length == 0 || n+length > len(p) {
			return nil, 0, err
		}
		body = append(body, p[n+from:n+to]...)
		if n += length; from == to {
			return body, n, nil
		}
	}
}

// rewriteQueueURLs returns the body with the proxy's address in every queue URL, or nil if nothing changes.
func (r *urlRewriter) rewriteQueueURLs(body []byte) []byte {
	if !bytes.Contains(body, []byte("ueueUrl")) { // matches both QueueUrl and queueUrls
		return nil
	}
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		return r.rewriteJSON(body)
	}
	return r.rewriteXML(body)
}

// rewriteJSON rewrites the queue URLs in a JSON response. It changes only top-level fields, because a queued
// message may contain the same field names.
func (r *urlRewriter) rewriteJSON(body []byte) []byte {
	var decoded map[string]json.RawMessage
	if json.Unmarshal(body, &decoded) != nil {
		return nil
	}
	changed := false
	for name, value := range decoded {
		var one string
		var list []string
		switch {
		case name == "QueueUrl" && json.Unmarshal(value, &one) == nil:
			list = []string{one}
		case strings.EqualFold(name, "QueueUrls") && json.Unmarshal(value, &list) == nil:
		default:
			continue
		}
		moved := slices.Clone(list)
		for i := range moved {
			moved[i] = r.proxyURL(moved[i])
		}
		if slices.Equal(moved, list) {
			continue
		}
		var text []byte
		var err error
		if name == "QueueUrl" {
			text, err = json.Marshal(moved[0])
		} else {
			text, err = json.Marshal(moved)
		}
		if err != nil {
			return nil
		}
		decoded[name], changed = text, true
	}
	if !changed {
		return nil
	}
	out, err := json.Marshal(decoded)
	if err != nil {
		return nil
	}
	return out
}

// rewriteXML rewrites the queue URLs in an XML response. It changes only the response types that return queue
// URLs, because a queued message may contain the same tags.
func (r *urlRewriter) rewriteXML(body []byte) []byte {
	switch xmlRootName(body) {
	case "CreateQueueResponse", "GetQueueUrlResponse", "ListQueuesResponse", "ListDeadLetterSourceQueuesResponse":
	default:
		return nil
	}
	const begins, ends = "<QueueUrl>", "</QueueUrl>"
	var out []byte
	rest := body
	for {
		before, after, found := bytes.Cut(rest, []byte(begins))
		text, _, closed := bytes.Cut(after, []byte(ends))
		if !found || !closed {
			break
		}
		out = append(append(append(out, before...), begins...), r.proxyURL(string(text))...)
		rest = after[len(text):]
	}
	if out = append(out, rest...); bytes.Equal(out, body) {
		return nil
	}
	return out
}

// xmlRootName returns the name of the root element of an XML document.
func xmlRootName(body []byte) string {
	for d := xml.NewDecoder(bytes.NewReader(body)); ; {
		t, err := d.RawToken()
		if err != nil {
			return ""
		}
		if e, ok := t.(xml.StartElement); ok {
			return e.Name.Local
		}
	}
}

// proxyURL returns the queue's URL with the proxy's address. A text that is not a URL stays unchanged.
func (r *urlRewriter) proxyURL(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return address
	}
	u.Scheme, u.Host = "http", r.proxyAddress
	return u.String()
}

// replaceBody returns a message with a new body, and updates the header lines that describe the body.
func replaceBody(head, body []byte) []byte {
	out := make([]byte, 0, len(head)+len(body)+64)
	for line := range bytes.SplitSeq(bytes.TrimSuffix(head, []byte(http1.LineEnd+http1.LineEnd)), []byte(http1.LineEnd)) {
		name, _, _ := bytes.Cut(line, []byte(":"))
		switch strings.ToLower(string(name)) {
		case "content-length", "transfer-encoding", "trailer":
			continue
		case "content-md5":
			sum := md5.Sum(body)
			line = []byte("Content-MD5: " + base64.StdEncoding.EncodeToString(sum[:]))
		case "x-amz-crc32":
			line = []byte("X-Amz-Crc32: " + strconv.FormatUint(uint64(crc32.ChecksumIEEE(body)), 10))
		}
		out = append(append(out, line...), http1.LineEnd...)
	}
	return append(append(out, "Content-Length: "+strconv.Itoa(len(body))+http1.LineEnd+http1.LineEnd...), body...)
}
