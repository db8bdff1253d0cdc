package sqswire

import (
	"errors"
	"fmt"
	"hash/fnv"
	"net/http"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxWaiting is how many requests may wait for their responses. Clients send one at a
// time.
const maxWaiting = 1 << 10

const (
	publishLabel = "publish"
	pullLabel    = "pull"
	deliverLabel = "deliver"
	ackLabel     = "ack"
	nackLabel    = "nack"
)

// Conversation follows one connection. The zero value is ready, for a connection whose
// server's URLs may pass as they are.
type Conversation struct {
	redirect redirector
	out      frame.Teller
	sides    [2]side
	waiting  []pending
}

var _ frame.Rewriter = (*Conversation)(nil)

// New returns the conversation of a fresh connection.
func New() *Conversation { return new(Conversation) }

// side is what is under way in one direction: a message whose body comes in chunks.
type side struct {
	chunks bool
	head   head
	body   []byte // its beginning
	cut    bool   // that is not all of it
}

// pending is a request that waits for its response.
type pending struct {
	label string
	queue string
	// first is the number of its first exchange, of which it has one for each of the
	// ids: the entries of a batch, or one without a name.
	first uint64
	ids   []string
}

// follow passes an error on. When it is of what the client says the responses cannot
// be told apart any more.
func (c *Conversation) follow(dir frame.Direction, err error) error {
	if err != nil && dir == frame.FromClient {
		c.redirect.lost = true
	}
	return err
}

// Read takes the meaning of one message, or of a piece of one. The slice that it
// returns is good until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.out.Collect(dir, func() error {
		err := c.read(dir, f)
		if err == nil && len(c.out.Events) == 0 {
			c.part(dir)
		}
		return c.follow(dir, err)
	})
}

// part tells of a piece that has no meaning of its own. Of a response it belongs to
// what is being answered.
func (c *Conversation) part(dir frame.Direction) {
	if dir == frame.FromServer && len(c.waiting) > 0 {
		p := &c.waiting[0]
		for i := range p.ids {
			c.out.Tell(frame.Event{Kind: frame.Part, Exchange: p.first + uint64(i)})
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
	s.body, s.cut = append(s.body, data[:room]...), s.cut || room < to-from
	if to > from {
		return nil
	}
	was := *s
	*s = side{}
	return c.message(was.head, was.body, !was.cut)
}

// message takes a message of which body may be the beginning.
func (c *Conversation) message(h head, body []byte, whole bool) error {
	if h.request != nil {
		return c.asked(requestOf(h.request, body, whole))
	}
	if h.status < http.StatusOK {
		return nil
	}
	if len(c.waiting) == 0 {
		return errors.New("sqs: no request waits for a response")
	}
	c.answered(h, body, whole)
	return nil
}

func (c *Conversation) asked(r request) error {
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
			p.ids = []string{unread}
			c.out.Begin(frame.Request, p.label, nil)
		}
	}
	c.waiting = append(c.waiting, p)
	return nil
}

// unread is the id of what stands for a batch whose entries were not read.
const unread = "\x00"

func (c *Conversation) answered(h head, body []byte, whole bool) {
	p := c.waiting[0]
	a := responseOf(h.status, body, whole)
	switch {
	case p.label != pullLabel:
		for i, id := range p.ids {
			text := a.outcome(id)
			c.out.Tell(frame.Event{Kind: frame.Reply, Exchange: p.first + uint64(i), Label: p.label, Rows: -1, Write: p.label == publishLabel && text == "", Error: text, Stored: a.stored[id]})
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
		c.out.Tell(frame.Event{Kind: frame.Part})
	}
	c.waiting = append(c.waiting[:0], c.waiting[1:]...)
}

// tag makes a number of a receipt handle. Histories are JSON, where numbers are good up
// to 53 bits.
func tag(receipt string) uint64 {
	if receipt == "" {
		return 0
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(receipt))
	return h.Sum64()>>11 | 1
}
