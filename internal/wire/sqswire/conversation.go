package sqswire

import (
	"errors"
	"fmt"
	"hash/fnv"
	"net/http"
	"strings"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxPendingRequests is the maximum number of requests that wait for a response. Real clients send one request at a time.
const maxPendingRequests = 1 << 10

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
	urlRewriter               urlRewriter
	events                    frame.EventBuffer
	chunkedMessageByDirection [2]chunkedMessage
	pendingRequests           []pendingRequest
	latestRefusals            Refusals // the refusals of the latest request, until it is edited
	heldChunks                []byte   // the first frames of a chunked request
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation { return new(Conversation) }

// chunkedMessage holds an incomplete HTTP message that uses chunked transfer encoding.
type chunkedMessage struct {
	inProgress      bool
	head            httpHead
	body            []byte // the body so far
	isBodyTruncated bool   // the body was too long to keep all of it
}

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

// stopRewritingOnError stops the rewriting of responses if a request could not be decoded, and returns err. After such an
// error, the codec can no longer match responses to requests.
func (c *Conversation) stopRewritingOnError(dir frame.Direction, err error) error {
	if err != nil && dir == frame.FromClient {
		c.urlRewriter.undecodable = true
	}
	return err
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
	s := &c.chunkedMessageByDirection[dir]
	if s.inProgress {
		return c.readChunk(dir, f)
	}
	h, err := parseHTTPHead(dir, f)
	if err != nil {
		return err
	}
	if h.headLength == 0 {
		return fmt.Errorf("sqs: %.20q is no whole message", f)
	}
	if h.bodyLength < 0 {
		s.inProgress, s.head = true, h
		return nil
	}
	body := f[h.headLength:]
	return c.readCompleteMessage(h, body, len(body) >= h.bodyLength)
}

func (c *Conversation) readChunk(dir frame.Direction, f []byte) error {
	s := &c.chunkedMessageByDirection[dir]
	n, from, to, err := findFirstChunk(f)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("sqs: %.20q is no whole chunk", f)
	}
	data := f[from:min(to, len(f))]
	room := min(frame.MaxRead-len(s.body), len(data))
	s.body, s.isBodyTruncated = append(s.body, data[:room]...), s.isBodyTruncated || room < to-from
	if to > from {
		return nil
	}
	was := *s
	*s = chunkedMessage{}
	return c.readCompleteMessage(was.head, was.body, !was.isBodyTruncated)
}

// readCompleteMessage decodes a complete message, whose body may be truncated.
func (c *Conversation) readCompleteMessage(h httpHead, body []byte, whole bool) error {
	if h.request != nil {
		isFirst := c.events.LastExchangeID == 0
		err := c.readRequest(parseRequest(h.request, body, whole), !h.waitsForContinue())
		if isFirst && len(c.events.Events) > 0 {
			library, _, _ := strings.Cut(h.request.UserAgent(), "/")
			c.events.Events[0].Client = frame.OneLine(library, frame.MaxClientNameBytes)
		}
		return err
	}
	if h.status < http.StatusOK {
		return nil
	}
	if len(c.pendingRequests) == 0 {
		return errors.New("sqs: no request waits for a response")
	}
	c.readResponse(h, body, whole)
	return nil
}

func (c *Conversation) readRequest(r request, isRefusable bool) error {
	if len(c.pendingRequests) >= maxPendingRequests {
		return fmt.Errorf("sqs: %d requests wait for a response", len(c.pendingRequests))
	}
	p := pendingRequest{label: labelOf(r), queueName: r.queueName, firstExchangeID: c.events.LastExchangeID + 1}
	var answers brokers.Answers
	if p.label == publishLabel && isRefusable {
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
	return nil
}

// undecodedBatchID is the entry id of a batch whose entries could not be decoded.
const undecodedBatchID = "\x00"

func (c *Conversation) readResponse(h httpHead, body []byte, whole bool) {
	p := c.pendingRequests[0]
	a := parseResponse(h.status, body, whole)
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
