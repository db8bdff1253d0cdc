package amqpwire

import (
	"fmt"
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation decodes the traffic of one AMQP connection. Create it with [New].
type Conversation struct {
	out       frame.EventBuffer
	channels  map[uint16]*channel
	waiting   pendingList
	closed    bool   // the server has closed the connection and ignores further requests
	heartbeat uint64 // the interval that the client chose, in seconds; 0 for no heartbeats
	// transactions is the number of transactions that have begun on all channels together.
	transactions  int
	bufferedBytes int          // buffered bytes of incomplete messages
	seed          maphash.Seed // for the fingerprints of mandatory messages
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation {
	return &Conversation{channels: map[uint16]*channel{}, seed: maphash.MakeSeed()}
}

// Heartbeats reports whether the client has enabled heartbeats. Such a client notices a dead connection.
func (c *Conversation) Heartbeats() bool { return c.heartbeat > 0 }

// Read decodes one frame. The returned slice is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.out.Collect(dir, func() error { return c.read(dir, f) })
}

func (c *Conversation) read(dir frame.Direction, f []byte) error {
	if len(f) == protocolHeaderLength && f[0] == 'A' {
		c.readProtocolHeader(dir, f)
		return nil
	}
	p, err := parseFrame(f)
	if err != nil {
		return err
	}
	ch := c.channels[p.channel]
	if ch == nil {
		if len(c.channels) == maxChannels {
			return fmt.Errorf("amqp: more than %d channels are open", maxChannels)
		}
		ch = &channel{number: p.channel}
		c.channels[p.channel] = ch
	}
	a := &arguments{Rest: p.payload}
	switch p.kind {
	case methodFrame:
		m := method(a.Number(4))
		c.dropContent(&ch.contents[dir]) // a new method ends an incomplete message
		if dir == frame.FromClient {
			c.readClientMethod(ch, m, a)
		} else {
			c.readServerMethod(ch, m, a)
		}
	case headerFrame:
		c.readContentHeader(ch, dir, a)
	case bodyFrame:
		c.readContentBody(ch, dir, p)
	}
	if a.Missing {
		return fmt.Errorf("amqp: a frame of type %d ends too early: %.20q", p.kind, p.payload)
	}
	return nil
}

// beginExchange records a request that waits for a reply. If the server has closed the channel or the connection,
// no reply will come, so the request is recorded as a one-way message.
func (c *Conversation) beginExchange(ch *channel, p pending, m *frame.Message) {
	if ch.closed && p.reply != channelCloseOk || c.closed && p.reply != connectionCloseOk {
		c.out.Begin(frame.OneWay, p.label, m)
		return
	}
	c.out.Begin(frame.Request, p.label, m).Transaction = p.transaction
	p.exchange, p.channel = c.out.Exchanges, ch.number
	c.waiting.add(p)
}

// reply returns the event that ends an exchange.
func reply(p pending) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchange, Label: p.label, Transaction: p.transaction, Rows: -1}
}

// readProtocolHeader handles a protocol header. The client's header starts the request with the label "connect".
// The server sends a header only to reject the client's protocol version.
func (c *Conversation) readProtocolHeader(dir frame.Direction, f []byte) {
	if dir == frame.FromClient {
		c.beginExchange(&channel{}, pending{label: "connect", reply: connectionOpenOk}, nil)
		return
	}
	c.endExchanges("the server speaks AMQP "+versionOf(f), 0, func(*pending) bool { return true })
}

// endExchanges adds a reply event for every pending request that matches the filter. The reply carries text as its
// error, unless m is the reply method that the request expected.
func (c *Conversation) endExchanges(text string, m method, fits func(*pending) bool) {
	for {
		p, found := c.waiting.take(fits)
		if !found {
			return
		}
		e := reply(p)
		if p.reply != m {
			e.Error = text
		}
		c.out.Add(e)
	}
}
