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
)

// maxKept bounds what is kept back of a response until it is whole: more than the URLs
// of the thousand queues that a server lists at once.
const maxKept = 1 << 22

// redirector changes the URLs of queues in what a server says. It sees the responses as
// they arrive, which is ahead of what [Conversation.Read] sees.
type redirector struct {
	addr string // the proxy's, as clients find it
	lost bool   // the connection cannot be followed, and all of it passes as it is
	edit frame.Editor
}

// Behind tells the address that takes the place of the server's.
func (c *Conversation) Behind(addr string) { c.redirect.addr = addr }

// Rewrite changes the responses that tell the URL of a queue. What it returns in place
// of p is the caller's.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		return p
	}
	return c.redirect.edit.Edit(p, c.redirect.next)
}

// Rest returns the beginning of a response whose end never came.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir == frame.FromClient {
		return nil
	}
	return c.redirect.edit.Rest()
}

// next returns how many bytes from the start of p can be decided on, and what takes their place when
// they are changed. It returns 0 while p is too short to tell.
func (r *redirector) next(p []byte) (n int, changed []byte) {
	if r.lost || r.addr == "" {
		return len(p), nil
	}
	h, err := headOf(frame.FromServer, p)
	switch {
	case err != nil:
		r.lost = true
		return len(p), nil
	case h.size == 0:
		return 0, nil
	case h.body > maxKept:
		return h.size + h.body, nil
	}
	body, n, err := bodyOf(h, p)
	// Of one in chunks the length is known at its end, or when it is too long already.
	tooLong := h.body < 0 && (n > maxKept || n == 0 && len(p) > maxKept)
	if err != nil || tooLong {
		r.lost = true
		return len(p), nil
	}
	if n == 0 || h.header.Get("Content-Encoding") != "" {
		return n, nil
	}
	if body = r.redirect(body); body == nil {
		return n, nil
	}
	return n, withBody(p[:h.size], body)
}

// bodyOf is the body of the message at the start of p, and the length of the message;
// 0 while it is not all here.
func bodyOf(h head, p []byte) (body []byte, n int, err error) {
	if h.body >= 0 {
		if n = h.size + h.body; n > len(p) {
			return nil, 0, nil
		}
		return p[h.size:n], n, nil
	}
	for n = h.size; ; {
		length, from, to, err := chunkOf(p[n:])
		if err != nil || length == 0 || n+length > len(p) {
			return nil, 0, err
		}
		body = append(body, p[n+from:n+to]...)
		if n += length; from == to {
			return body, n, nil
		}
	}
}

// redirect returns a body in which the URLs of queues are the proxy's, or nil when
// there are none of others.
func (r *redirector) redirect(body []byte) []byte {
	if !bytes.Contains(body, []byte("ueueUrl")) { // queueUrls, too
		return nil
	}
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		return r.redirectJSON(body)
	}
	return r.redirectXML(body)
}

// redirectJSON looks at the outermost names alone: a message may have the same in it.
func (r *redirector) redirectJSON(body []byte) []byte {
	var told map[string]json.RawMessage
	if json.Unmarshal(body, &told) != nil {
		return nil
	}
	changed := false
	for name, value := range told {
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
			moved[i] = r.move(moved[i])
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
		told[name], changed = text, true
	}
	if !changed {
		return nil
	}
	out, err := json.Marshal(told)
	if err != nil {
		return nil
	}
	return out
}

// redirectXML looks into the responses that tell the URL of a queue: a message may have
// the same in it.
func (r *redirector) redirectXML(body []byte) []byte {
	switch rootOf(body) {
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
		out = append(append(append(out, before...), begins...), r.move(string(text))...)
		rest = after[len(text):]
	}
	if out = append(out, rest...); bytes.Equal(out, body) {
		return nil
	}
	return out
}

// rootOf is the name of the outermost element.
func rootOf(body []byte) string {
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

// move returns the URL of a queue behind the proxy; what is none stays as it is.
func (r *redirector) move(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return address
	}
	u.Scheme, u.Host = "http", r.addr
	return u.String()
}

// withBody is a message with another body behind its head, of which the lines that tell
// of the body are made anew.
func withBody(head, body []byte) []byte {
	out := make([]byte, 0, len(head)+len(body)+64)
	for line := range bytes.SplitSeq(bytes.TrimSuffix(head, []byte(lineEnd+lineEnd)), []byte(lineEnd)) {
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
		out = append(append(out, line...), lineEnd...)
	}
	return append(append(out, "Content-Length: "+strconv.Itoa(len(body))+lineEnd+lineEnd...), body...)
}
