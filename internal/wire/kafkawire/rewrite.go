package kafkawire

import (
	"encoding/binary"
	"fmt"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxKept bounds what is kept back of a response until it is whole. It is more
// than a broker with the default fetch.max.bytes sends.
const maxKept = 1 << 26

// redirector changes the addresses in what a broker says. It follows both
// directions as the bytes arrive, which is ahead of what [Conversation.Read] sees.
type redirector struct {
	// The proxy's address, as clients find it.
	host string
	port int32
	err  error // it is no address

	open waiting
	// lost: the stream cannot be followed, and all of it passes as it is.
	lost bool

	// Of the request that is arriving: its beginning, and how much follows.
	start [minRequest]byte
	begun int
	rest  int

	edit frame.Editor // of the responses
}

// Behind tells the address that takes the place of the broker's. A connection whose
// proxy has none passes as it is, unread.
func (c *Conversation) Behind(addr string) {
	r := &c.redirect
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		r.err = fmt.Errorf("kafka: the proxy's address: %w", err)
		return
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		r.err = fmt.Errorf("kafka: the port of the proxy's address: %w", err)
		return
	}
	r.host, r.port = host, int32(n)
}

// Rewrite notes what the client asks for, and changes the responses that tell an
// address or the versions of requests. What it returns in place of p is the caller's.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		c.redirect.requests(p)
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

func (r *redirector) requests(p []byte) {
	for len(p) > 0 && !r.lost {
		if r.rest > 0 {
			n := min(r.rest, len(p))
			p, r.rest = p[n:], r.rest-n
			continue
		}
		n := copy(r.start[r.begun:], p)
		p, r.begun = p[n:], r.begun+n
		if r.begun < len(r.start) {
			return
		}
		r.begun = 0
		size, err := length(frame.FromClient, r.start[:])
		q := requestOf(r.start[:])
		if r.lost = err != nil || q.bare(); r.lost {
			return
		}
		r.rest = size - len(r.start)
		r.open.add(pending{request: q})
	}
}

// next returns how many bytes from the start of p can be decided on, and what takes their place
// when they are changed. It returns 0 while p is too short to tell.
func (r *redirector) next(p []byte) (n int, changed []byte) {
	if r.lost {
		return len(p), nil
	}
	if len(p) < minResponse {
		return 0, nil
	}
	size, err := length(frame.FromServer, p)
	if err != nil {
		r.lost = true
		return len(p), nil
	}
	at, found := r.open.find(int32(binary.BigEndian.Uint32(p[sizeLength:])))
	if !found {
		return size, nil
	}
	if r.open[at].redirects() && size <= maxKept {
		if size > len(p) {
			return 0, nil
		}
		changed = r.change(r.open[at].request, p[:size])
	}
	r.open.drop(at)
	return size, changed
}

// redirects reports whether the response is one that may have to be changed, as far
// as we can read it.
func (q request) redirects() bool {
	return q.advertises() && q.known() || q.api == kmsg.ApiVersions
}

// advertises reports whether the response can tell addresses to connect to.
func (q request) advertises() bool {
	switch q.api {
	case kmsg.Metadata, kmsg.FindCoordinator, kmsg.DescribeCluster, kmsg.ShareFetch, kmsg.ShareAcknowledge:
		return true
	case kmsg.Produce:
		return q.version >= 10
	case kmsg.Fetch:
		return q.version >= 16
	}
	return false
}

// change returns the response f with what has to be changed, or nil when that is
// nothing, or when it cannot be read.
func (r *redirector) change(q request, f []byte) []byte {
	if r.host == "" {
		return nil
	}
	if q.api == kmsg.ApiVersions {
		return capped(q, f)
	}
	response, head, err := q.response(f)
	if err != nil || !r.replace(response) {
		return nil
	}
	return rewritten(f, head, response)
}

// rewritten is the message f with another body behind its head.
func rewritten(f []byte, head int, body kmsg.Response) []byte {
	out := body.AppendTo(append(make([]byte, 0, len(f)+64), f[:head]...))
	binary.BigEndian.PutUint32(out, uint32(len(out)-sizeLength))
	return out
}

// replace changes the addresses of a response, and reports whether any was
// another one. A coordinator that was not found has no host.
func (r *redirector) replace(response kmsg.Response) (changed bool) {
	set := func(host *string, port *int32) {
		if *host != "" && (*host != r.host || *port != r.port) {
			*host, *port, changed = r.host, r.port, true
		}
	}
	switch t := response.(type) {
	case *kmsg.MetadataResponse:
		for i := range t.Brokers {
			set(&t.Brokers[i].Host, &t.Brokers[i].Port)
		}
	case *kmsg.FindCoordinatorResponse:
		set(&t.Host, &t.Port)
		for i := range t.Coordinators {
			set(&t.Coordinators[i].Host, &t.Coordinators[i].Port)
		}
	case *kmsg.DescribeClusterResponse:
		for i := range t.Brokers {
			set(&t.Brokers[i].Host, &t.Brokers[i].Port)
		}
	case *kmsg.ProduceResponse:
		for i := range t.Brokers {
			set(&t.Brokers[i].Host, &t.Brokers[i].Port)
		}
	case *kmsg.FetchResponse:
		for i := range t.Brokers {
			set(&t.Brokers[i].Host, &t.Brokers[i].Port)
		}
	case *kmsg.ShareFetchResponse:
		for i := range t.NodeEndpoints {
			set(&t.NodeEndpoints[i].Host, &t.NodeEndpoints[i].Port)
		}
	case *kmsg.ShareAcknowledgeResponse:
		for i := range t.NodeEndpoints {
			set(&t.NodeEndpoints[i].Host, &t.NodeEndpoints[i].Port)
		}
	}
	return changed
}
