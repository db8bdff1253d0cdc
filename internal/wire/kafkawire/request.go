package kafkawire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// request holds the header fields of a request, which are also needed to decode its response.
type request struct {
	apiKey        kmsg.Key
	version       int16
	correlationID int32
}

// parseRequestHeader reads the beginning of a request of at least minRequestBytes bytes.
func parseRequestHeader(f []byte) request {
	return request{
		apiKey:        kmsg.Key(binary.BigEndian.Uint16(f[4:])),
		version:       int16(binary.BigEndian.Uint16(f[6:])),
		correlationID: int32(binary.BigEndian.Uint32(f[8:])),
	}
}

// isKnownVersion reports whether the codec can decode the request and its response.
func (q request) isKnownVersion() bool {
	r := q.apiKey.Request()
	return r != nil && q.version >= 0 && q.version <= r.MaxVersion()
}

// mustBeDecoded reports whether the request is a produce, a fetch, or a request whose response contains broker
// addresses. The codec cannot continue if it fails to decode such a request.
func (q request) mustBeDecoded() bool {
	return q.apiKey == kmsg.Produce || q.apiKey == kmsg.Fetch || q.responseHasAddresses()
}

// decodeBody decodes the body of a request. For a truncated request, it returns an error together with the fields that
// it could decode.
func (q request) decodeBody(f []byte) (kmsg.Request, error) {
	r := q.apiKey.Request()
	r.SetVersion(q.version)
	if err := r.ReadFrom(skipRequestHeader(f, r)); err != nil {
		return r, fmt.Errorf("kafka: a request %s v%d cannot be read: %w", q.apiKey.Name(), q.version, err)
	}
	return r, nil
}

// skipRequestHeader returns the body of the request f, which has the type and the version of r.
func skipRequestHeader(f []byte, r kmsg.Request) []byte {
	b := kbin.Reader{Src: f[minRequestBytes:]}
	b.NullableString() // the client id has this format in every version
	if r.IsFlexible() {
		kmsg.SkipTags(&b)
	}
	return b.Src
}

// decodeResponse decodes the response f to the request. The result head is the length of its header.
func (q request) decodeResponse(f []byte) (r kmsg.Response, head int, err error) {
	r = q.apiKey.Response()
	r.SetVersion(q.version)
	b := kbin.Reader{Src: f[minResponseBytes:]}
	if r.IsFlexible() && q.apiKey != kmsg.ApiVersions {
		kmsg.SkipTags(&b)
	}
	if err := r.ReadFrom(b.Src); err != nil {
		return nil, 0, fmt.Errorf("kafka: a response %s v%d cannot be read: %w", q.apiKey.Name(), q.version, err)
	}
	return r, len(f) - len(b.Src), nil
}

// maxPendingRequests is the maximum number of requests that wait for a response. Above this limit, the codec forgets the
// oldest request. Real clients have only a few open requests.
const maxPendingRequests = 4096

// pendingRequest is a request that waits for its response.
type pendingRequest struct {
	request
	exchangeID uint64 // the first request number that the response answers, or 0 if the request has no label
	label      string
	// transactionalID is the transactional id of a produce request, or of a request that ends a transaction.
	transactionalID string
	// shareGroup is the group that a share fetch request names.
	shareGroup string
	// createsNoTopics is true for a metadata request that creates no topics.
	createsNoTopics bool
	// partitions are the partitions that a produce request writes to.
	partitions []partitionBatch
	// refusalOfAllBatches is set if a produce request is refused that was too long to decode its partitions.
	refusalOfAllBatches *batchRefusal
	// refusedBatches are the batches whose errors the response to a produce request must get.
	refusedBatches []partitionBatch
	// changedOffsets are the offsets that an offset commit changes.
	changedOffsets []committedOffset
}

// replyEvent returns the event that ends the exchange.
func (p *pendingRequest) replyEvent(failure string) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchangeID, Label: p.label, Rows: -1, BrokerTransactionID: p.transactionalID, Error: failure}
}

// pendingList holds the open requests of a connection. The broker answers them in this order.
type pendingList []pendingRequest

func (w *pendingList) add(p pendingRequest) {
	if len(*w) == maxPendingRequests {
		*w = (*w)[1:]
	}
	*w = append(*w, p)
}

// find returns the request that a response answers.
func (w pendingList) find(correlation int32) (at int, found bool) {
	at = slices.IndexFunc(w, func(p pendingRequest) bool { return p.correlationID == correlation })
	return at, at >= 0
}

// dropUpTo removes an answered request and all earlier requests. The broker will never answer those earlier
// requests.
func (w *pendingList) dropUpTo(at int) { *w = slices.Delete(*w, 0, at+1) }

// startsRawSASL reports whether the client will send SASL tokens without a Kafka header after this request.
// Clients authenticated in that way before Kafka 1.0.
func (q request) startsRawSASL() bool { return q.apiKey == kmsg.SASLHandshake && q.version == 0 }
