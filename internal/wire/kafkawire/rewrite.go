package kafkawire

import (
	"encoding/binary"
	"fmt"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxBufferedResponse is the size of the largest response that the codec buffers completely. A broker with the
// default fetch.max.bytes sends smaller responses.
const maxBufferedResponse = 1 << 26

// redirector replaces the broker addresses in responses with the proxy's address. It processes the bytes of both
// directions as they arrive, before [Conversation.Read] sees them.
type redirector struct {
	// host and port are the address at which clients reach the proxy.
	host string
	port int32
	err  error // the proxy's address is invalid

	open pendingList
	// undecodable is true if the stream cannot be decoded. The rest of the stream is then forwarded unchanged.
	undecodable bool

	// start buffers the header of the current request, and headerBytesRead is how much of the header has arrived.
	// bodyBytesLeft is the number of bytes of the request that are still to come.
	start [minRequest]byte
	begun int
	rest  int

	edit frame.Editor // edits the responses
}

// SetProxyAddress sets the address that replaces the broker's address. If addr is invalid, the traffic is
// forwarded unchanged and is not decoded.
func (c *Conversation) SetProxyAddress(addr string) {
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

// Rewrite records the client's requests, and changes the responses that contain an address or the supported
// versions. The caller owns the returned bytes.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		c.redirect.trackRequests(p)
		return p
	}
	return c.redirect.edit.Edit(p, c.redirect.next)
}

// Rest returns the buffered start of an incomplete response.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir == frame.FromClient {
		return nil
	}
	return c.redirect.edit.Rest()
}

func (r *redirector) trackRequests(p []byte) {
	for len(p) > 0 && !r.undecodable {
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
		size, err := messageLength(frame.FromClient, r.start[:])
		q := requestOf(r.start[:])
		if r.undecodable = err != nil || q.startsRawSASL(); r.undecodable {
			return
		}
		r.rest = size - len(r.start)
		r.open.add(pending{request: q})
	}
}

// next checks the response at the start of p, and returns its length and its replacement, if any. It returns 0 if
// it needs more bytes.
func (r *redirector) next(p []byte) (n int, changed []byte) {
	if r.undecodable {
		return len(p), nil
	}
	if len(p) < minResponse {
		return 0, nil
	}
	size, err := messageLength(frame.FromServer, p)
	if err != nil {
		r.undecodable = true
		return len(p), nil
	}
	at, found := r.open.find(int32(binary.BigEndian.Uint32(p[sizeLength:])))
	if !found {
		return size, nil
	}
	if r.open[at].mayNeedRewrite() && size <= maxBufferedResponse {
		if size > len(p) {
			return 0, nil
		}
		changed = r.change(r.open[at].request, p[:size])
	}
	r.open.drop(at)
	return size, changed
}

// mayNeedRewrite reports whether the response may need a change and the codec can decode it.
func (q request) mayNeedRewrite() bool {
	return q.hasAddresses() && q.known() || q.api == kmsg.ApiVersions
}

// hasAddresses reports whether the response can contain addresses to connect to.
func (q request) hasAddresses() bool {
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

// change returns a rewritten copy of the response f. It returns nil if f needs no change or cannot be decoded.
func (r *redirector) change(q request, f []byte) []byte {
	if r.host == "" {
		return nil
	}
	if q.api == kmsg.ApiVersions {
		return limitVersions(q, f)
	}
	response, head, err := q.response(f)
	if err != nil || !r.replace(response) {
		return nil
	}
	return withBody(f, head, response)
}

// withBody returns the message f with its body replaced.
func withBody(f []byte, head int, body kmsg.Response) []byte {
	out := body.AppendTo(append(make([]byte, 0, len(f)+64), f[:head]...))
	binary.BigEndian.PutUint32(out, uint32(len(out)-sizeLength))
	return out
}

// replace puts the proxy's address into a response, and reports whether the response changed. An empty host stays
// empty, because it means that the broker found no coordinator.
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
