package kafkawire

import (
	"encoding/binary"
	"fmt"
	"net"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxBufferedResponseBytes is the size of the largest response that the codec buffers completely. A broker with the
// default fetch.max.bytes sends smaller responses.
const maxBufferedResponseBytes = 1 << 26

// addressRewriter replaces the broker addresses in responses with the proxy's address. It processes the bytes of both
// directions as they arrive, before [Conversation.Read] sees them.
type addressRewriter struct {
	// proxyHost and proxyPort are the address at which clients reach the proxy.
	proxyHost       string
	proxyPort       int32
	proxyAddressErr error // the proxy's address is invalid

	pendingRequests pendingList
	// undecodable is true if the stream cannot be decoded. The rest of the stream is then forwarded unchanged.
	undecodable bool

	// requestHeader buffers the header of the current request, and headerBytesRead is how much of the header has arrived.
	// bodyBytesLeft is the number of bytes of the request that are still to come.
	requestHeader   [minRequestBytes]byte
	headerBytesRead int
	bodyBytesLeft   int

	editor frame.StreamEditor // edits the responses
}

// SetProxyAddress sets the address that replaces the broker's address. If addr is invalid, the traffic is
// forwarded unchanged and is not decoded.
func (c *Conversation) SetProxyAddress(addr string) {
	r := &c.addressRewriter
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		r.proxyAddressErr = fmt.Errorf("kafka: the proxy's address: %w", err)
		return
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		r.proxyAddressErr = fmt.Errorf("kafka: the port of the proxy's address: %w", err)
		return
	}
	r.proxyHost, r.proxyPort = host, int32(n)
}

// Rewrite records the client's requests, and changes the responses that contain an address or the supported
// versions. The caller owns the returned bytes.
func (c *Conversation) Rewrite(dir frame.Direction, p []byte) []byte {
	if dir == frame.FromClient {
		c.addressRewriter.trackRequests(p)
		return p
	}
	return c.addressRewriter.editor.Edit(p, c.addressRewriter.rewriteNextResponse)
}

// Rest returns the buffered start of an incomplete response.
func (c *Conversation) Rest(dir frame.Direction) []byte {
	if dir == frame.FromClient {
		return nil
	}
	return c.addressRewriter.editor.Flush()
}

func (r *addressRewriter) trackRequests(p []byte) {
	for len(p) > 0 && !r.undecodable {
		if r.bodyBytesLeft > 0 {
			n := min(r.bodyBytesLeft, len(p))
			p, r.bodyBytesLeft = p[n:], r.bodyBytesLeft-n
			continue
		}
		n := copy(r.requestHeader[r.headerBytesRead:], p)
		p, r.headerBytesRead = p[n:], r.headerBytesRead+n
		if r.headerBytesRead < len(r.requestHeader) {
			return
		}
		r.headerBytesRead = 0
		size, err := messageLength(frame.FromClient, r.requestHeader[:])
		q := parseRequestHeader(r.requestHeader[:])
		if r.undecodable = err != nil || q.startsRawSASL(); r.undecodable {
			return
		}
		r.bodyBytesLeft = size - len(r.requestHeader)
		r.pendingRequests.add(pendingRequest{request: q})
	}
}

// rewriteNextResponse checks the response at the start of p, and returns its length and its replacement, if any. It returns 0 if
// it needs more bytes.
func (r *addressRewriter) rewriteNextResponse(p []byte) (n int, changed []byte) {
	if r.undecodable {
		return len(p), nil
	}
	if len(p) < minResponseBytes {
		return 0, nil
	}
	size, err := messageLength(frame.FromServer, p)
	if err != nil {
		r.undecodable = true
		return len(p), nil
	}
	at, found := r.pendingRequests.find(int32(binary.BigEndian.Uint32(p[sizeFieldLength:])))
	if !found {
		return size, nil
	}
	if r.pendingRequests[at].responseMayNeedRewrite() && size <= maxBufferedResponseBytes {
		if size > len(p) {
			return 0, nil
		}
		changed = r.rewriteResponse(r.pendingRequests[at].request, p[:size])
	}
	r.pendingRequests.dropUpTo(at)
	return size, changed
}

// responseMayNeedRewrite reports whether the response may need a change and the codec can decode it.
func (q request) responseMayNeedRewrite() bool {
	return q.responseHasAddresses() && q.isKnownVersion() || q.apiKey == kmsg.ApiVersions
}

// responseHasAddresses reports whether the response can contain addresses to connect to.
func (q request) responseHasAddresses() bool {
	switch q.apiKey {
	case kmsg.Metadata, kmsg.FindCoordinator, kmsg.DescribeCluster, kmsg.ShareFetch, kmsg.ShareAcknowledge:
		return true
	case kmsg.Produce:
		return q.version >= 10
	case kmsg.Fetch:
		return q.version >= 16
	}
	return false
}

// rewriteResponse returns a rewritten copy of the response f. It returns nil if f needs no change or cannot be decoded.
func (r *addressRewriter) rewriteResponse(q request, f []byte) []byte {
	if r.proxyHost == "" {
		return nil
	}
	if q.apiKey == kmsg.ApiVersions {
		return limitAPIVersions(q, f)
	}
	response, head, err := q.decodeResponse(f)
	if err != nil || !r.replaceAddresses(response) {
		return nil
	}
	return replaceBody(f, head, response)
}

// replaceBody returns the message f with its body replaced.
func replaceBody(f []byte, head int, body interface{ AppendTo([]byte) []byte }) []byte {
	out := body.AppendTo(append(make([]byte, 0, len(f)+64), f[:head]...))
	binary.BigEndian.PutUint32(out, uint32(len(out)-sizeFieldLength))
	return out
}

// replaceAddresses puts the proxy's address into a response, and reports whether the response changed. An empty host stays
// empty, because it means that the broker found no coordinator.
func (r *addressRewriter) replaceAddresses(response kmsg.Response) (changed bool) {
	set := func(host *string, port *int32) {
		if *host != "" && (*host != r.proxyHost || *port != r.proxyPort) {
			*host, *port, changed = r.proxyHost, r.proxyPort, true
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
