package amqpwire

import (
	"fmt"
	"hash/maphash"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation follows one AMQP connection. The zero value is not ready: use
// [New].
type Conversation struct {
	out       frame.Teller
	channels  map[uint16]*channel
	waiting   waiting
	closed    bool   // by the server, which hears nothing more
	heartbeat uint64 // in seconds, as the client has settled it; 0 is none
	// transactions counts those that were begun on any of the channels.
	transactions int
	bodies       int          // bytes kept of messages that are under way
	seed         maphash.Seed // of the marks of mandatory messages
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns the conversation of a fresh connection.
func New() *Conversation {
	return &Conversation{channels: map[uint16]*channel{}, seed: maphash.MakeSeed()}
}

// Heartbeats reports whether the client has agreed to heartbeats, and so misses them.
func (c *Conversation) Heartbeats() bool { return c.heartbeat > 0 }

// Read takes the meaning of one frame. The slice that it returns is good until
// the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.out.Collect(dir, func() error { return c.read(dir, f) })
}

func (c *Conversation) read(dir frame.Direction, f []byte) error {
	if len(f) == greeting && f[0] == 'A' {
		c.greeted(dir, f)
		return nil
	}
	p, err := pieceOf(f)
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
		c.drop(&ch.contents[dir]) // a message that never became whole
		if dir == frame.FromClient {
			c.asked(ch, m, a)
		} else {
			c.answered(ch, m, a)
		}
	case headerFrame:
		c.header(ch, dir, a)
	case bodyFrame:
		c.body(ch, dir, p)
	}
	if a.Missing {
		return fmt.Errorf("amqp: a frame of type %d ends too early: %.20q", p.kind, p.payload)
	}
	return nil
}

// ask begins an exchange, or tells of a message that nothing answers because
// the server has closed the channel or the connection.
func (c *Conversation) ask(ch *channel, p pending, m *frame.Message) {
	if ch.closed && p.reply != channelCloseOk || c.closed && p.reply != connectionCloseOk {
		c.out.Begin(frame.OneWay, p.label, m)
		return
	}
	c.out.Begin(frame.Request, p.label, m).Transaction = p.transaction
	p.exchange, p.channel = c.out.Exchanges, ch.number
	c.waiting.add(p)
}

// reply is the end of an exchange.
func reply(p pending) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchange, Label: p.label, Transaction: p.transaction, Rows: -1}
}

// greeted takes a protocol header. The client's begins the exchange in which the
// connection is opened; the server's says that it speaks another version.
func (c *Conversation) greeted(dir frame.Direction, f []byte) {
	if dir == frame.FromClient {
		c.ask(&channel{}, pending{label: "connect", reply: connectionOpenOk}, nil)
		return
	}
	c.end("the server speaks AMQP "+versionOf(f), 0, func(*pending) bool { return true })
}

// end ends all the exchanges that fit: with an error, except for those that the
// method answers.
func (c *Conversation) end(text string, m method, fits func(*pending) bool) {
	for {
		p, found := c.waiting.take(fits)
		if !found {
			return
		}
		e := reply(p)
		if p.reply != m {
			e.Error = text
		}
		c.out.Tell(e)
	}
}
