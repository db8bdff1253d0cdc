package sqswire

import (
	"errors"
	"fmt"
	"hash/fnv"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/http1"
)

const (
	publishLabel = "publish"
	pullLabel    = "pull"
	deliverLabel = "deliver"
	ackLabel     = "ack"
	nackLabel    = "nack"
)

// Conversation decodes the traffic of one SQS connection. The zero value is ready to use, and leaves the server's
// URLs unchanged.
type Conversation struct {
	urlRewriter     urlRewriter
	events          frame.EventBuffer
	reader          http1.Reader
	pendingRequests []pendingRequest
	latestRefusals  Refusals // the refusals of the latest request, until it is edited
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation { return new(Conversation) }

// pendingRequest is a request that waits for its response.
type pendingRequest struct {
	label     string
	queueName string
	// Each entry id gets its own request number, starting at firstExchangeID. A batch request has one id for each
	// entry, and any other request has one empty id.
	firstExchangeID uint64
	batchEntryIDs   []string
	messageGroups   []string // the message group of each entry
	refusals        Refusals
}

// stopRewritingOnError stops the rewriting of responses if a request could not be decoded, and returns err with the
// protocol's name. After such an error, the codec can no longer match responses to requests.
func (c *Conversation) stopRewritingOnError(dir frame.Direction, err error) error {
	if err == nil {
		return nil
	}
	if dir == frame.FromClient {
		c.urlRewriter.undecodable = true
	}
	return fmt.Errorf("sqs: %w", err)
}

// Split finds the end of the first message in p. For a chunked message, the head and each chunk are frames of
// their own.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	n, err := c.reader.Split(dir, p)
	return n, c.stopRewritingOnError(dir, err)
}

// Read decodes one message, or one chunk of a message. The returned slice is valid until the next Read of the same
// direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.events.Collect(dir, func() error {
		err := c.read(dir, f)
		if err == nil && len(c.events.Events) == 0 {
			c.addIntermediateChunkEvents(dir)
		}
		return c.stopRewritingOnError(dir, err)
	})
}

// addIntermediateChunkEvents adds the events for a chunk that does not complete its message. A chunk of a response belongs to the
// oldest unanswered request.
func (c *Conversation) addIntermediateChunkEvents(dir frame.Direction) {
	if dir == frame.FromServer && len(c.pendingRequests) > 0 {
		p := &c.pendingRequests[0]
		for i := range p.batchEntryIDs {
			c.events.Add(frame.Event{Kind: frame.Part, Exchange: p.firstExchangeID + uint64(i)})
		}
	}
}

func (c *Conversation) read(dir frame.Direction, f []byte) error {
	m, err := c.reader.Read(dir, f)
	switch {
	case m == nil:
		return err
	case dir == frame.FromServer:
		c.readResponse(m)
	case m.Request.Method == http.MethodHead: // the rewriter would wait for the body of the response
		return errors.New("a request HEAD cannot be followed")
	default:
		isFirst := c.events.LastExchangeID == 0
		c.readRequest(parseRequest(m.Request, m.Body, !m.IsTruncated))
		if isFirst && len(c.events.Events) > 0 {
			c.events.Events[0].Client = m.Library()
		}
	}
	return nil
}

func (c *Conversation) readRequest(r request) {
	p := pendingRequest{label: labelOf(r), queueName: r.queueName, firstExchangeID: c.events.LastExchangeID + 1}
	var answers brokers.Answers
	if p.label == publishLabel {
		answers = brokers.Acknowledged
	}
	if p.label == pullLabel {
		c.events.BeginExchange(frame.OneWay, p.label, nil)
	} else {
		for i := range r.entries {
			e := &r.entries[i]
			var m *frame.Message
			switch p.label {
			case publishLabel:
				m = &frame.Message{Subject: r.queueName, Key: e.MessageGroupID, Header: attributesToHeader(e.MessageAttributes), Data: []byte(e.MessageBody)}
			case ackLabel, nackLabel:
				m = &frame.Message{Subject: r.queueName, Consumer: r.queueName, DeliveryTag: hashReceiptHandle(e.ReceiptHandle)}
			}
			p.batchEntryIDs, p.messageGroups = append(p.batchEntryIDs, e.ID), append(p.messageGroups, e.MessageGroupID)
			event := c.events.BeginExchange(frame.Request, p.label, m)
			if event.Answers = answers; answers != 0 && e.ID != "" {
				event.Answers |= brokers.AsBatchEntry
			}
		}
		if len(r.entries) == 0 {
			p.batchEntryIDs = []string{undecodedBatchID}
			c.events.BeginExchange(frame.Request, p.label, nil).Answers = answers
		}
	}
	c.pendingRequests = append(c.pendingRequests, p)
}

// undecodedBatchID is the entry id of a batch whose entries could not be decoded.
const undecodedBatchID = "\x00"

func (c *Conversation) readResponse(m *http1.Message) {
	p := c.pendingRequests[0]
	a := parseResponse(m.Status, m.Body, !m.IsTruncated)
	switch {
	case p.label != pullLabel:
		for i, id := range p.batchEntryIDs {
			text := a.errorForEntry(id)
			e := c.events.Add(frame.Event{Kind: frame.Reply, Exchange: p.firstExchangeID + uint64(i), Label: p.label, Rows: -1, ChangedRows: p.label == publishLabel && text == "", Error: text, StoredMessageID: a.messageIDsByEntryID[id]})
			if text != "" {
				e.RefusedWith = string(p.refusals.of(id))
			}
		}
	case a.isUndecodable && a.requestError == "":
		c.events.BeginExchange(frame.Push, deliverLabel, nil)
	default:
		for i := range a.messages {
			m := &a.messages[i]
			c.events.BeginExchange(frame.Push, deliverLabel, &frame.Message{
				Subject: p.queueName, Consumer: p.queueName, Key: m.Attributes["MessageGroupId"], Header: attributesToHeader(m.MessageAttributes),
				Data: []byte(m.Body), DeliveryTag: hashReceiptHandle(m.ReceiptHandle),
			})
		}
	}
	if len(c.events.Events) == 0 {
		c.events.Add(frame.Event{Kind: frame.Part})
	}
	c.events.AddDestinations(destinationsIn(p, a))
	c.pendingRequests = append(c.pendingRequests[:0], c.pendingRequests[1:]...)
}

// hashReceiptHandle hashes a receipt handle into a number. The number has only 53 bits, so that JSON can store it exactly.
func hashReceiptHandle(receipt string) uint64 {
	if receipt == "" {
		return 0
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(receipt))
	return h.Sum64()>>11 | 1
}

// Pace implements [frame.Pacer].
func (c *Conversation) Pace() frame.Pace { return frame.LongPollPace() }
