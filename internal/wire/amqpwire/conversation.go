package amqpwire

import (
	"fmt"
	"hash/maphash"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation decodes the traffic of one AMQP connection. Create it with [New].
type Conversation struct {
	events           frame.EventBuffer
	channelsByNumber map[uint16]*channel
	pendingRequests  pendingList
	closedByServer   bool   // the server has closed the connection and ignores further requests
	heartbeatSeconds uint64 // the interval that the client chose, in seconds; 0 for no heartbeats
	libraryName      string // the name that the client gave itself
	// transactionCount is the number of transactions that have begun on all channels together.
	transactionCount int
	bufferedBytes    int          // buffered bytes of incomplete messages
	messageHashSeed  maphash.Seed // the hash seed for [Conversation.hashMessage]
	refusals         connectionRefusals
	builtinConsumer  frame.BuiltinConsumer
	// latestHeaderNeedsCopy is true from the header frame of a message that needs a blind copy until that frame is edited.
	latestHeaderNeedsCopy bool
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation {
	return &Conversation{channelsByNumber: map[uint16]*channel{}, messageHashSeed: maphash.MakeSeed()}
}

// Heartbeats reports whether the client has enabled heartbeats. Such a client notices a dead connection.
func (c *Conversation) Heartbeats() bool { return c.heartbeatSeconds > 0 }

// Pace implements [frame.Pacer]. No client gives up before a whole interval without a frame, and the proxy keeps a quarter of that
// for the real time between two steps.
func (c *Conversation) Pace() frame.Pace {
	if c.closedByServer {
		return frame.Pace{}
	}
	return frame.Pace{MaxQuiet: time.Duration(c.heartbeatSeconds) * time.Second * 3 / 4, Heartbeat: []byte{heartbeatFrame, 0, 0, 0, 0, 0, 0, frameEnd}}
}

// Read decodes one frame. The returned slice is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	return c.events.Collect(dir, func() error { return c.read(dir, f) })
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
	ch := c.channelsByNumber[p.channel]
	if ch == nil {
		if len(c.channelsByNumber) == maxChannels {
			return fmt.Errorf("amqp: more than %d channels are open", maxChannels)
		}
		ch = &channel{number: p.channel}
		c.channelsByNumber[p.channel] = ch
	}
	if dir == frame.FromClient {
		c.refusals.latestChannel, c.refusals.latestPublish = ch, refusablePublish{}
		if p.frameType == heartbeatFrame {
			c.refusals.latestChannel = nil
		}
	}
	a := &arguments{UnreadBytes: p.payload}
	switch p.frameType {
	case methodFrame:
		m := method(a.ReadUint(4))
		c.dropIncompleteMessage(&ch.incompleteMessages[dir]) // a new method ends an incomplete message
		if dir == frame.FromClient {
			declared := declaredBy(m, *a)
			c.readClientMethod(ch, m, a)
			c.events.AddDestinations(declared)
		} else {
			c.readServerMethod(ch, m, a)
		}
	case headerFrame:
		if dir == frame.FromClient {
			c.latestHeaderNeedsCopy = ch.incompleteMessages[dir].needsBlindCopy(c.builtinConsumer)
		}
		c.readContentHeader(ch, dir, a)
	case bodyFrame:
		c.readContentBody(ch, dir, p)
	}
	if a.IsTruncated {
		return fmt.Errorf("amqp: a frame of type %d ends too early: %.20q", p.frameType, p.payload)
	}
	return nil
}

// beginExchange records a request that waits for a reply. If the server has closed the channel or the connection,
// no reply will come, so the request is recorded as a one-way message.
func (c *Conversation) beginExchange(ch *channel, p pendingRequest, m *frame.Message) {
	if ch.closedByServer && p.replyMethod != channelCloseOk || c.closedByServer && p.replyMethod != connectionCloseOk {
		c.events.BeginExchange(frame.OneWay, p.label, m)
		return
	}
	c.events.BeginExchange(frame.Request, p.label, m).BrokerTransactionID = p.transactionID
	p.exchangeID, p.channel = c.events.LastExchangeID, ch.number
	c.pendingRequests.add(p)
}

// replyEvent returns the event that ends an exchange.
func replyEvent(p pendingRequest) frame.Event {
	return frame.Event{Kind: frame.Reply, Exchange: p.exchangeID, Label: p.label, BrokerTransactionID: p.transactionID, Rows: -1}
}

// readProtocolHeader handles a protocol header. The client's header starts the request with the label "connect".
// The server sends a header only to reject the client's protocol version.
func (c *Conversation) readProtocolHeader(dir frame.Direction, f []byte) {
	if dir == frame.FromClient {
		c.beginExchange(&channel{}, pendingRequest{label: "connect", replyMethod: connectionOpenOk}, nil)
		return
	}
	c.completePendingRequests("the server speaks AMQP "+formatProtocolVersion(f), 0, func(*pendingRequest) bool { return true })
}

// completePendingRequests adds a reply event for every pending request that matches the filter. If m is not the AMQP method
// that a request expected as its reply, the parameter text becomes the event's error.
func (c *Conversation) completePendingRequests(text string, m method, fits func(*pendingRequest) bool) {
	for {
		p, found := c.pendingRequests.removeFirstMatch(fits)
		if !found {
			return
		}
		e := replyEvent(p)
		if p.replyMethod != m {
			e.Error = text
		}
		c.events.Add(e)
	}
}
