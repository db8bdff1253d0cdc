package kafkawire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// request is what every request says of itself, and what is needed to read its
// response.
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

// known reports whether the request and its response can be taken apart.
func (q request) known() bool {
	r := q.api.Request()
	return r != nil && q.version >= 0 && q.version <= r.MaxVersion()
}

// matters reports whether a connection on which this cannot be read cannot be
// followed: it tells addresses, or it carries records.
func (q request) matters() bool {
	return q.api == kmsg.Produce || q.api == kmsg.Fetch || q.advertises()
}

// body reads what a request asks for. Of a message that is not whole, what is
// returned with the error has the fields up to where it ends.
func (q request) body(f []byte) (kmsg.Request, error) {
	r := q.api.Request()
	r.SetVersion(q.version)
	b := kbin.Reader{Src: f[minRequest:]}
	b.NullableString() // the client's id, in this form whatever the version
	if r.IsFlexible() {
		kmsg.SkipTags(&b)
	}
	if err := r.ReadFrom(b.Src); err != nil {
		return r, fmt.Errorf("kafka: a request %s v%d cannot be read: %w", q.api.Name(), q.version, err)
	}
	return r, nil
}

// response reads the response f to the request. Head is the length of what
// stands in front of its body.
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

// maxWaiting bounds the requests that wait for their response. A client has a
// handful of them. Beyond it the oldest is forgotten.
const maxWaiting = 4096

// pending is a request that waits for its response.
type pending struct {
	request
	exchange uint64 // the first one that the response ends; 0 for a part
	label    string
	// Of a produce, and of what ends a transaction: the name of the transaction.
	transaction string
	// Of a request for metadata: it has no topics made.
	looks bool
	// Of a produce: where its records go.
	shares []share
	// Of an offset commit: what it tells that is new.
	offsets []committed
}

// reply is the end of the exchange.
func (p *pending) reply(failure string) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchange, Label: p.label, Rows: -1, Transaction: p.transaction, Error: failure}
}

// waiting are the requests of a connection in their order, which is that of their
// responses.
type waiting []pending

func (w *waiting) add(p pending) {
	if len(*w) == maxWaiting {
		*w = (*w)[1:]
	}
	*w = append(*w, p)
}

// find returns the request that a response answers.
func (w waiting) find(correlation int32) (at int, found bool) {
	at = slices.IndexFunc(w, func(p pending) bool { return p.correlation == correlation })
	return at, at >= 0
}

// drop forgets a request that was answered, and those in front of it: they never
// will be.
func (w *waiting) drop(at int) { *w = slices.Delete(*w, 0, at+1) }

// bare reports whether the client goes on in messages that have no header: the
// tokens of an authentication as it was before Kafka 1.0.
func (q request) bare() bool { return q.api == kmsg.SASLHandshake && q.version == 0 }
