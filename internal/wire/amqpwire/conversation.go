package amqpwire

import (
	"fmt"
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation follows one AMQP connection. The zero value is not ready: use
// [New].
type Conversation struct {
	out       frame.EventBuffer
	channels  map[uint16]*channel
	waiting   pendingList
	closed    bool   // the server has closed the connection and ignores further requests
	heartbeat uint64 // the interval that the client chose, in seconds; 0 for no heartbeats
	// transactions counts the transactions that have begun on all channels.
	transactions  int
	bufferedBytes int          // buffered bytes of incomplete messages
	seed          maphash.Seed // for the fingerprints of mandatory messages
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns the conversation of a fresh connection.
func New() *Conversation {
	return &Conversation{channels: map[uint16]*channel{}, seed: maphash.MakeSeed()}
}

// Heartbeats reports whether the client has agreed to heartbeats, so that it notices when they stop.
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

// beginExchange begins an exchange. If the server has closed the channel or the connection, no answer will come, and the
// request becomes a one-way message.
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

// readProtocolHeader handles a protocol header. The client's header begins the connect exchange. The server sends a header
// only to say that it speaks another version.
func (c *Conversation) readProtocolHeader(dir frame.Direction, f []byte) {
	if dir == frame.FromClient {
		c.beginExchange(&channel{}, pending{label: "connect", reply: connectionOpenOk}, nil)
		return
	}
	c.endExchanges("the server speaks AMQP "+versionOf(f), 0, func(*pending) bool { return true })
}

// endExchanges ends all exchanges that match the filter. Each gets the error text, unless the method m is its answer.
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
