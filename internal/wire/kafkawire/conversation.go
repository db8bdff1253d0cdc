package kafkawire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

var errBare = errors.New("kafka: the client authenticates as it did before Kafka 1.0, in messages without a header")

// Conversation follows one Kafka connection. The zero value is not ready: use
// [New] or [Link.Conversation].
type Conversation struct {
	link      *Link
	redirect  redirector
	out       frame.Teller
	begun     bool // the first request has passed
	waiting   waiting
	offsets   map[place]int64 // that the client has committed
	positions map[place]int64 // that the client last fetched from
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns the conversation of a fresh connection. It does not know what other
// connections of the client were told; see [Link].
func New() *Conversation { return new(Link).converse() }

// Read takes the meaning of one message. The slice that it returns is good until
// the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	size, err := length(dir, f)
	if err != nil {
		return nil, err
	}
	if size == 0 || size > len(f) && len(f) < frame.MaxRead {
		return nil, fmt.Errorf("kafka: %.20q is no whole message", f)
	}
	f = f[:min(size, len(f))]
	return c.out.Collect(dir, func() error {
		if dir == frame.FromClient {
			return c.asked(f, size)
		}
		return c.answered(f, size)
	})
}

// asked takes a request, of which f may be the beginning.
func (c *Conversation) asked(f []byte, size int) error {
	p := pending{request: requestOf(f), exchange: c.out.Exchanges + 1}
	if p.bare() {
		return errBare
	}
	var body kmsg.Request
	if p.known() {
		var err error
		if body, err = p.body(f); err != nil && p.api == kmsg.Produce && size == len(f) {
			return err
		}
	} else if p.matters() {
		return fmt.Errorf("kafka: the client speaks %s v%d, which is not known here", p.api.Name(), p.version)
	}
	p.label = labelOf(p.request, body)
	if p.label == "" && !c.begun {
		p.label = "connect"
	}
	c.begun = true
	switch r := body.(type) {
	case *kmsg.ProduceRequest:
		if size > len(f) {
			r.Topics = nil // what is there of them may be half of it
		}
		if c.publish(r, &p); r.Acks == 0 {
			return nil
		}
	case *kmsg.FetchRequest:
		c.pull(r)
	case *kmsg.OffsetCommitRequest:
		c.ack(r, &p)
	default:
		p.transaction, p.looks = endedBy(body), onlyLooks(body)
		c.link.made(body)
		c.link.member(body)
		if p.label == "" {
			p.exchange = 0
			c.out.Tell(frame.Event{Kind: frame.Part, Member: memberOf(body)})
		} else {
			c.out.Begin(frame.Request, p.label, nil).Member = memberOf(body)
		}
	}
	for i := range c.out.Events {
		c.out.Events[i].Transaction = p.transaction
	}
	c.waiting.add(p)
	return nil
}

// answered takes a response, of which f may be the beginning.
func (c *Conversation) answered(f []byte, size int) error {
	correlation := int32(binary.BigEndian.Uint32(f[sizeLength:]))
	at, found := c.waiting.find(correlation)
	if !found {
		return fmt.Errorf("kafka: no request waits for the response with the correlation id %d", correlation)
	}
	p := c.waiting[at]
	c.waiting.drop(at)
	if p.advertises() && size > maxKept {
		return fmt.Errorf("kafka: a response %s of %d bytes passed without a look for addresses", p.api.Name(), size)
	}
	var r kmsg.Response
	if p.known() && size == len(f) {
		var err error
		if r, _, err = p.response(f); err != nil && p.matters() {
			return err
		}
	}
	if told, ok := r.(*kmsg.MetadataResponse); ok {
		c.link.learn(told)
		if p.looks {
			c.link.miss(told)
		}
	}
	switch p.api {
	case kmsg.Produce:
		told, _ := r.(*kmsg.ProduceResponse)
		c.published(told, &p)
	case kmsg.Fetch:
		told, _ := r.(*kmsg.FetchResponse)
		c.deliver(told)
	case kmsg.OffsetCommit:
		c.acked(r, &p)
	case kmsg.ApiVersions:
		if p.exchange != 0 && len(f) >= minResponse+2 {
			// In whatever version it is answered, the error is the first.
			c.out.Tell(p.reply(failure(int16(binary.BigEndian.Uint16(f[minResponse:])))))
		}
	default:
		if p.exchange != 0 {
			c.out.Tell(p.reply(errorOf(r)))
		}
	}
	return nil
}

// errorOf is the first error that a response tells, its own or that of a part of it;
// empty for none.
func errorOf(r kmsg.Response) string {
	if r == nil {
		return ""
	}
	return failure(errorCode(reflect.ValueOf(r)))
}
