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
	api         kmsg.Key
	version     int16
	correlation int32
}

// requestOf reads the beginning of a request of at least minRequest bytes.
func requestOf(f []byte) request {
	return request{
		api:         kmsg.Key(binary.BigEndian.Uint16(f[4:])),
		version:     int16(binary.BigEndian.Uint16(f[6:])),
		correlation: int32(binary.BigEndian.Uint32(f[8:])),
	}
}

// known reports whether the codec can decode the request and its response.
func (q request) known() bool {
	r := q.api.Request()
	return r != nil && q.version >= 0 && q.version <= r.MaxVersion()
}

// mustBeDecoded reports whether the request is a produce, a fetch, or a request whose response contains broker
// addresses. The codec cannot continue if it fails to decode such a request.
func (q request) mustBeDecoded() bool {
	return q.api == kmsg.Produce || q.api == kmsg.Fetch || q.hasAddresses()
}

// body decodes the body of a request. For a truncated request, it returns an error together with the fields that
// it could decode.
func (q request) body(f []byte) (kmsg.Request, error) {
	r := q.api.Request()
	r.SetVersion(q.version)
	b := kbin.Reader{Src: f[minRequest:]}
	b.NullableString() // the client id has this format in every version
	if r.IsFlexible() {
		kmsg.SkipTags(&b)
	}
	if err := r.ReadFrom(b.Src); err != nil {
		return r, fmt.Errorf("kafka: a request %s v%d cannot be read: %w", q.api.Name(), q.version, err)
	}
	return r, nil
}

// response decodes the response f to the request. The result head is the length of its header.
func (q request) response(f []byte) (r kmsg.Response, head int, err error) {
	r = q.api.Response()
	r.SetVersion(q.version)
	b := kbin.Reader{Src: f[minResponse:]}
	if r.IsFlexible() && q.api != kmsg.ApiVersions {
		kmsg.SkipTags(&b)
	}
	if err := r.ReadFrom(b.Src); err != nil {
		return nil, 0, fmt.Errorf("kafka: a response %s v%d cannot be read: %w", q.api.Name(), q.version, err)
	}
	return r, len(f) - len(b.Src), nil
}

// maxWaiting is the maximum number of requests that wait for a response. Above this limit, the codec forgets the
// oldest request. Real clients have only a few open requests.
const maxWaiting = 4096

// pending is a request that waits for its response.
type pending struct {
	request
	exchange uint64 // the first exchange that the response ends, or 0 for a Part
	label    string
	// transaction is the transactional id of a produce request, or of a request that ends a transaction.
	transaction string
	// createsNoTopics is true for a metadata request that creates no topics.
	createsNoTopics bool
	// partitions are the partitions that a produce request writes to.
	partitions []partitionBatch
	// offsets are the offsets that an offset commit changes.
	offsets []committedOffset
}

// reply returns the event that ends the exchange.
func (p *pending) reply(failure string) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchange, Label: p.label, Rows: -1, Transaction: p.transaction, Error: failure}
}

// pendingList holds the open requests of a connection. The broker answers them in this order.
type pendingList []pending

func (w *pendingList) add(p pending) {
	if len(*w) == maxWaiting {
		*w = (*w)[1:]
	}
	*w = append(*w, p)
}

// find returns the request that a response answers.
func (w pendingList) find(correlation int32) (at int, found bool) {
	at = slices.IndexFunc(w, func(p pending) bool { return p.correlation == correlation })
	return at, at >= 0
}

// drop removes an answered request and all earlier ones, which will never be answered.
func (w *pendingList) drop(at int) { *w = slices.Delete(*w, 0, at+1) }

// startsRawSASL reports whether the client will send SASL tokens without a Kafka header after this request.
// Clients authenticated in that way before Kafka 1.0.
func (q request) startsRawSASL() bool { return q.api == kmsg.SASLHandshake && q.version == 0 }
