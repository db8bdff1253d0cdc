package natswire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Conversation decodes the traffic of one NATS connection. Create it with [New].
type Conversation struct {
	lastExchangeID uint64
	// pendingConnectID is the request number of a CONNECT that the server has not confirmed yet.
	pendingConnectID  uint64
	usesClientLibrary bool
	wantsNoResponders bool
	// refusedReplySubject is the reply subject of the latest publish, from its refusal until it is edited.
	refusedReplySubject string
	// changedRequest takes the place of the latest request, until that is edited.
	changedRequest        []byte
	hasBuiltinConsumer    bool
	pendingRequests       pendingBySubject
	addressHider          clusterAddressHider
	reusableEvents        [2][1]frame.Event
	expectsIdleHeartbeats bool
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation { return &Conversation{pendingRequests: newPendingBySubject()} }

// Read decodes one message. The returned slice is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	l, err := parseControlLine(dir, f)
	if err != nil {
		return nil, err
	}
	if l.lineBytes == 0 {
		return nil, fmt.Errorf("nats: %.20q is no whole message", f)
	}
	if dir == frame.FromClient && !c.expectsIdleHeartbeats && bytes.Contains(f[:l.lineBytes], []byte(".API.CONSUMER.")) {
		c.expectsIdleHeartbeats = idleHeartbeatPattern.Match(f)
	}
	switch l.verb {
	case verbInfo:
		var server serverInfo
		_ = json.Unmarshal(l.textAfterVerb, &server) // if INFO cannot be parsed, the event just has no client id
		event := frame.Event{Kind: frame.Part, BackendID: server.ClientID}
		if server.IsLameDuck {
			event.ShutdownNotice = "lame duck mode"
		}
		return c.singleEvent(dir, event), nil
	case verbConnect:
		event := c.beginExchange(frame.Request, "connect", nil)
		c.pendingConnectID, c.usesClientLibrary = event.Exchange, optionsNameClientLibrary(l.textAfterVerb)
		c.wantsNoResponders = optionsAskForNoResponders(l.textAfterVerb)
		return c.singleEvent(dir, event), nil
	case verbPong, verbOK, verbErr:
		if dir == frame.FromServer {
			return c.singleEvent(dir, c.readConnectAnswer(l)), nil
		}
	case verbPub, verbHPub:
		return c.singleEvent(dir, c.readPublish(l, parseMessage(l, f))), nil
	case verbMsg, verbHMsg:
		return c.singleEvent(dir, c.readDelivery(l, parseMessage(l, f), f)), nil
	}
	return c.singleEvent(dir, frame.Event{Kind: frame.Part}), nil
}

// singleEvent returns a single event in the direction's reusable slice.
func (c *Conversation) singleEvent(dir frame.Direction, e frame.Event) []frame.Event {
	s := &c.reusableEvents[dir]
	s[0] = e
	return s[:1:1]
}

// beginExchange returns an event that starts the next exchange.
func (c *Conversation) beginExchange(k frame.Kind, label string, m *frame.Message) frame.Event {
	c.lastExchangeID++
	return frame.Event{Kind: k, Exchange: c.lastExchangeID, Label: label, Message: m}
}

// readConnectAnswer handles PONG, +OK or -ERR. The first of these messages counts as the reply to CONNECT.
func (c *Conversation) readConnectAnswer(l controlLine) frame.Event {
	if c.pendingConnectID == 0 {
		return frame.Event{Kind: frame.Part}
	}
	event := frame.Event{Kind: frame.Reply, Exchange: c.pendingConnectID, Label: "connect", Rows: -1}
	if l.verb == verbErr {
		event.Error = frame.OneLine(string(bytes.Trim(l.textAfterVerb, "' ")), frame.MaxErrorTextBytes)
	}
	c.pendingConnectID = 0
	return event
}

// readPublish decodes a client's PUB or HPUB.
func (c *Conversation) readPublish(l controlLine, m *frame.Message) frame.Event {
	label, answered := labelOf(m)
	event, awaits := c.beginExchange(frame.OneWay, label, m), m.ReplySubject
	if label == "publish" {
		awaits = setBatchOfPublish(&event)
	}
	if answered && awaits != "" {
		event.Kind, event.Answers = frame.Request, c.answersTo(event)
		c.pendingRequests.add(awaits, pendingRequest{exchangeID: event.Exchange, label: label, batch: event.Batch, target: targetOf(label, m)})
	}
	c.changedRequest = c.keepingMessages(label, m)
	return event
}

// readDelivery decodes a server's MSG or HMSG.
func (c *Conversation) readDelivery(l controlLine, m *frame.Message, f []byte) frame.Event {
	status := statusOf(l, f)
	delivery := strings.HasPrefix(m.ReplySubject, ackSubjectPrefix)
	if !delivery && !strings.HasPrefix(status, "1") {
		if s, fast := parseFastBatchSubject(m.Subject); fast {
			return c.readFastBatchAnswer(s, m, status)
		}
		if p, found := c.pendingRequests.removeOldest(m.Subject); found {
			body := m.Data
			if p.label != "publish" && !strings.HasPrefix(p.label, "api ") {
				body = nil // the answer does not come from JetStream
			}
			return replyEvent(p, m, parseJetStreamReply(body, status))
		}
	}
	if status != "" && l.payloadBytes == l.headerBytes {
		return frame.Event{Kind: frame.Part}
	}
	if delivery {
		m.Sequence, m.Consumer = parseAckSubject(m.ReplySubject)
	}
	return c.beginExchange(frame.Push, "deliver", m)
}
