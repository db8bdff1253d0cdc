package sqswire

import (
	"errors"
	"fmt"
	"hash/fnv"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxWaiting is the maximum number of requests that wait for a response. Real clients send one request at a time.
const maxWaiting = 1 << 10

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
	redirect redirector
	out      frame.EventBuffer
	sides    [2]chunkedMessage
	waiting  []pending
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation { return new(Conversation) }

// chunkedMessage holds an incomplete HTTP message that uses chunked transfer encoding.
type chunkedMessage struct {
	chunks    bool
	head      head
	body      []byte // the body so far
	truncated bool   // the body was too long to keep all of it
}

// pending is a request that waits for its response.
type pending struct {
	label string
	queue string
	// Each entry id gets its own request number, starting at firstExchangeID. A batch request has one id for each
	// entry, and any other request has one empty id.
	first uint64
	ids   []string
}

// noteError stops the rewriting of responses if a request could not be decoded, and returns err. After such an
// error, the codec can no longer match responses to requests.
func (c *Conversation) noteError(dir frame.Direction, err error) error {
	if err != nil && dir == frame.FromClient {
		c.redirect.undecodable = true
	}
	return err
}

// Read decodes one message, or one chunk of a message. The returned slice is valid until the next Read of the same
// direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.out.Collect(dir, func() error {
		err := c.read(dir, f)
		if err == nil && len(c.out.Events) == 0 {
			c.addPart(dir)
		}
		return c.noteError(dir, err)
	})
}

// addPart adds the events for a chunk that does not complete its message. A chunk of a response belongs to the
// oldest unanswered request.
func (c *Conversation) addPart(dir frame.Direction) {
	if dir == frame.FromServer && len(c.waiting) > 0 {
		p := &c.waiting[0]
		for i := range p.ids {
			c.out.Add(frame.Event{Kind: frame.Part, Exchange: p.first + uint64(i)})
		}
	}
}

func (c *Conversation) read(dir frame.Direction, f []byte) error {
	s := &c.sides[dir]
	if s.chunks {
		return c.readChunk(dir, f)
	}
	h, err := headOf(dir, f)
	if err != nil {
		return err
	}
	if h.size == 0 {
		return fmt.Errorf("sqs: %.20q is no whole message", f)
	}
	if h.body < 0 {
		s.chunks, s.head = true, h
		return nil
	}
	body := f[h.size:]
	return c.message(h, body, len(body) >= h.body)
}

func (c *Conversation) readChunk(dir frame.Direction, f []byte) error {
	s := &c.sides[dir]
	n, from, to, err := chunkOf(f)
	if err != nil {
		return err
	}
	if n == 0 {
		return fmt.Errorf("sqs: %.20q is no whole chunk", f)
	}
	data := f[from:min(to, len(f))]
	room := min(frame.MaxRead-len(s.body), len(data))
	s.body, s.truncated = append(s.body, data[:room]...), s.truncated || room < to-from
	if to > from {
		return nil
	}
	was := *s
	*s = chunkedMessage{}
	return c.message(was.head, was.body, !was.truncated)
}

// message decodes a complete message, whose body may be truncated.
func (c *Conversation) message(h head, body []byte, whole bool) error {
	if h.request != nil {
		return c.readRequest(requestOf(h.request, body, whole))
	}
	if h.status < http.StatusOK {
		return nil
	}
	if len(c.waiting) == 0 {
		return errors.New("sqs: no request waits for a response")
	}
	c.readResponse(h, body, whole)
	return nil
}

func (c *Conversation) readRequest(r request) error {
	if len(c.waiting) >= maxWaiting {
		return fmt.Errorf("sqs: %d requests wait for a response", len(c.waiting))
	}
	p := pending{label: labelOf(r), queue: r.queue, first: c.out.Exchanges + 1}
	if p.label == pullLabel {
		c.out.Begin(frame.OneWay, p.label, nil)
	} else {
		for i := range r.entries {
			e := &r.entries[i]
			var m *frame.Message
			switch p.label {
			case publishLabel:
				m = &frame.Message{Subject: r.queue, Key: e.MessageGroupID, Header: headerOf(e.MessageAttributes), Data: []byte(e.MessageBody)}
			case ackLabel, nackLabel:
				m = &frame.Message{Subject: r.queue, Consumer: r.queue, Tag: tag(e.ReceiptHandle)}
			}
			p.ids = append(p.ids, e.ID)
			c.out.Begin(frame.Request, p.label, m)
		}
		if len(r.entries) == 0 {
			p.ids = []string{undecodedBatchID}
			c.out.Begin(frame.Request, p.label, nil)
		}
	}
	c.waiting = append(c.waiting, p)
	return nil
}

// undecodedBatchID is the entry id of a batch whose entries could not be decoded.
const undecodedBatchID = "\x00"

func (c *Conversation) readResponse(h head, body []byte, whole bool) {
	p := c.waiting[0]
	a := responseOf(h.status, body, whole)
	switch {
	case p.label != pullLabel:
		for i, id := range p.ids {
			text := a.outcome(id)
			c.out.Add(frame.Event{Kind: frame.Reply, Exchange: p.first + uint64(i), Label: p.label, Rows: -1, Write: p.label == publishLabel && text == "", Error: text, Stored: a.stored[id]})
		}
	case a.unread && a.failure == "":
		c.out.Begin(frame.Push, deliverLabel, nil)
	default:
		for i := range a.messages {
			m := &a.messages[i]
			c.out.Begin(frame.Push, deliverLabel, &frame.Message{
				Subject: p.queue, Consumer: p.queue, Key: m.Attributes["MessageGroupId"], Header: headerOf(m.MessageAttributes),
				Data: []byte(m.Body), Tag: tag(m.ReceiptHandle),
			})
		}
	}
	if len(c.out.Events) == 0 {
		c.out.Add(frame.Event{Kind: frame.Part})
	}
	c.waiting = append(c.waiting[:0], c.waiting[1:]...)
}

// tag hashes a receipt handle into a number. The number has only 53 bits, so that JSON can store it exactly.
func tag(receipt string) uint64 {
	if receipt == "" {
		return 0
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(receipt))
	return h.Sum64()>>11 | 1
}
