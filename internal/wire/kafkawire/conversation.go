package kafkawire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

var errRawSASL = errors.New("kafka: the client authenticates as it did before Kafka 1.0, in messages without a header")

// Conversation decodes the traffic of one Kafka connection. Create it with [New] or [Link.Conversation].
type Conversation struct {
	link             *Link
	addressRewriter  addressRewriter
	events           frame.EventBuffer
	sawFirstRequest  bool // the first request has been read
	pendingRequests  pendingList
	committedOffsets map[topicPartition]int64 // the offsets that the client has committed
	lastFetchOffsets map[topicPartition]int64 // the offsets that the client last fetched from
	// isLatestRequestRefused is true from the refusal of a record until its request is edited.
	isLatestRequestRefused bool
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns a decoder for a new connection. This decoder shares no state with the client's other connections.
// Use [Link] to share topic names and the consumer group.
func New() *Conversation { return new(Link).newConversation() }

// Read decodes one message. The returned slice is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	size, err := messageLength(dir, f)
	if err != nil {
		return nil, err
	}
	if size == 0 || size > len(f) && len(f) < frame.MaxRead {
		return nil, fmt.Errorf("kafka: %.20q is no whole message", f)
	}
	f = f[:min(size, len(f))]
	return c.events.Collect(dir, func() error {
		if dir == frame.FromClient {
			return c.readRequest(f, size)
		}
		return c.readResponse(f, size)
	})
}

// readRequest decodes a request. The frame f may be truncated.
func (c *Conversation) readRequest(f []byte, size int) error {
	p := pendingRequest{request: parseRequestHeader(f), exchangeID: c.events.LastExchangeID + 1}
	if p.startsRawSASL() {
		return errRawSASL
	}
	var body kmsg.Request
	if p.isKnownVersion() {
		var err error
		if body, err = p.decodeBody(f); err != nil && p.apiKey == kmsg.Produce && size == len(f) {
			return err
		}
	} else if p.mustBeDecoded() {
		return fmt.Errorf("kafka: the client speaks %s v%d, which is not known here", p.apiKey.Name(), p.version)
	}
	p.label = labelOf(p.request, body)
	if p.label == "" && !c.sawFirstRequest {
		p.label = "connect"
	}
	c.sawFirstRequest = true
	switch r := body.(type) {
	case *kmsg.ProduceRequest:
		if size > len(f) {
			r.Topics = nil // the topics of a truncated request may be incomplete
		}
		if c.readProduceRequest(r, &p); r.Acks == 0 {
			return nil
		}
	case *kmsg.FetchRequest:
		c.readFetchRequest(r)
	case *kmsg.OffsetCommitRequest:
		c.readOffsetCommit(r, &p)
	case *kmsg.ShareFetchRequest:
		c.readShareFetchRequest(r, &p)
	case *kmsg.ShareAcknowledgeRequest:
		c.readShareAcknowledge(r, &p)
	default:
		p.transactionalID, p.createsNoTopics = endedTransactionalID(body), createsNoTopics(body)
		c.link.recordCreatedTopics(body)
		c.link.recordGroupFromRequest(body)
		if p.label == "" {
			p.exchangeID = 0
			c.events.Add(frame.Event{Kind: frame.Part, Member: groupMemberOf(body)})
		} else {
			c.events.BeginExchange(frame.Request, p.label, nil).Member = groupMemberOf(body)
		}
		c.events.AddDestinations(destinationsOf(body))
	}
	for i := range c.events.Events {
		c.events.Events[i].BrokerTransactionID = p.transactionalID
	}
	c.pendingRequests.add(p)
	return nil
}

// readResponse decodes a response. The frame f may be truncated.
func (c *Conversation) readResponse(f []byte, size int) error {
	correlation := int32(binary.BigEndian.Uint32(f[sizeFieldLength:]))
	at, found := c.pendingRequests.find(correlation)
	if !found {
		return fmt.Errorf("kafka: no request waits for the response with the correlation id %d", correlation)
	}
	p := c.pendingRequests[at]
	c.pendingRequests.dropUpTo(at)
	if p.responseHasAddresses() && size > maxBufferedResponseBytes {
		return fmt.Errorf("kafka: a response %s of %d bytes passed without a look for addresses", p.apiKey.Name(), size)
	}
	var r kmsg.Response
	if p.isKnownVersion() && size == len(f) {
		var err error
		if r, _, err = p.decodeResponse(f); err != nil && p.mustBeDecoded() {
			return err
		}
	}
	var missed []frame.Destination
	if decoded, ok := r.(*kmsg.MetadataResponse); ok {
		c.link.recordTopicNames(decoded)
		use := frame.MissedAtFirst
		if p.createsNoTopics {
			c.link.recordMissingTopics(decoded)
			use = frame.Missed
		}
		missed = missedIn(decoded, use)
	}
	switch p.apiKey {
	case kmsg.Produce:
		decoded, _ := r.(*kmsg.ProduceResponse)
		c.readProduceResponse(decoded, &p)
	case kmsg.Fetch:
		decoded, _ := r.(*kmsg.FetchResponse)
		c.readFetchResponse(decoded)
	case kmsg.ShareFetch:
		decoded, _ := r.(*kmsg.ShareFetchResponse)
		c.readShareFetchResponse(decoded, p.shareGroup)
	case kmsg.OffsetCommit:
		c.readOffsetCommitResponse(r, &p)
	case kmsg.ApiVersions:
		if p.exchangeID != 0 && len(f) >= minResponseBytes+2 {
			// The error code is the first field in every version of this response.
			c.events.Add(p.replyEvent(errorText(int16(binary.BigEndian.Uint16(f[minResponseBytes:])))))
		}
	default:
		if p.exchangeID != 0 {
			c.events.Add(p.replyEvent(firstErrorText(r)))
		}
		c.events.AddDestinations(missed)
	}
	return nil
}

// firstErrorText returns the first error in a response or in any of its parts, or "" if there is none.
func firstErrorText(r kmsg.Response) string {
	if r == nil {
		return ""
	}
	return errorText(firstErrorCode(reflect.ValueOf(r)))
}
