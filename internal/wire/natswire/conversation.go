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
	exchanges uint64
	// connecting is the request number of a CONNECT that the server has not confirmed yet.
	connecting uint64
	library    bool
	waiting    pendingBySubject
	hider      clusterHider
	scratch    [2][1]frame.Event
}

var _ frame.Conversation = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation { return &Conversation{waiting: newWaiting()} }

// Read decodes one message. The returned slice is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	l, err := parseControlLine(dir, f)
	if err != nil {
		return nil, err
	}
	if l.size == 0 {
		return nil, fmt.Errorf("nats: %.20q is no whole message", f)
	}
	switch l.verb {
	case info:
		var server serverInfo
		_ = json.Unmarshal(l.text, &server) // an unreadable INFO only lacks the client id
		return c.singleEvent(dir, frame.Event{Kind: frame.Part, Backend: server.ClientID}), nil
	case connect:
		event := c.begin(frame.Request, "connect", nil)
		c.connecting, c.library = event.Exchange, isLibrary(l.text)
		return c.singleEvent(dir, event), nil
	case pong, ok, fail:
		if dir == frame.FromServer {
			return c.singleEvent(dir, c.readConnectAnswer(l)), nil
		}
	case pub, hpub:
		return c.singleEvent(dir, c.readPublish(l, message(l, f))), nil
	case msg, hmsg:
		return c.singleEvent(dir, c.readDelivery(l, message(l, f), f)), nil
	}
	return c.singleEvent(dir, frame.Event{Kind: frame.Part}), nil
}

// singleEvent returns a single event in the direction's reusable slice.
func (c *Conversation) singleEvent(dir frame.Direction, e frame.Event) []frame.Event {
	s := &c.scratch[dir]
	s[0] = e
	return s[:1:1]
}

// begin returns an event that starts the next exchange.
func (c *Conversation) begin(k frame.Kind, label string, m *frame.Message) frame.Event {
	c.exchanges++
	return frame.Event{Kind: k, Exchange: c.exchanges, Label: label, Message: m}
}

// readConnectAnswer handles PONG, +OK or -ERR. The first of these messages counts as the reply to CONNECT.
func (c *Conversation) readConnectAnswer(l controlLine) frame.Event {
	if c.connecting == 0 {
		return frame.Event{Kind: frame.Part}
	}
	event := frame.Event{Kind: frame.Reply, Exchange: c.connecting, Label: "connect", Rows: -1}
	if l.verb == fail {
		event.Error = frame.OneLine(string(bytes.Trim(l.text, "' ")), frame.MaxText)
	}
	c.connecting = 0
	return event
}

// readPublish decodes a client's PUB or HPUB.
func (c *Conversation) readPublish(l controlLine, m *frame.Message) frame.Event {
	label, answered := labelOf(m)
	event, awaits := c.begin(frame.OneWay, label, m), m.Reply
	if label == "publish" {
		awaits = assignBatch(&event)
	}
	if answered && awaits != "" {
		event.Kind = frame.Request
		c.waiting.add(awaits, pending{exchange: event.Exchange, label: label, batch: event.Batch})
	}
	return event
}

// readDelivery decodes a server's MSG or HMSG.
func (c *Conversation) readDelivery(l controlLine, m *frame.Message, f []byte) frame.Event {
	status := statusOf(l, f)
	delivery := strings.HasPrefix(m.Reply, ackPrefix)
	if !delivery && !strings.HasPrefix(status, "1") {
		if s, fast := readFast(m.Subject); fast {
			return c.readFastBatchAnswer(s, m, status)
		}
		if p, found := c.waiting.take(m.Subject); found {
			body := m.Data
			if p.label != "publish" && !strings.HasPrefix(p.label, "api ") {
				body = nil // the answer does not come from JetStream
			}
			return reply(p, m, readAnswer(body, status))
		}
	}
	if status != "" && l.data == l.header {
		return frame.Event{Kind: frame.Part}
	}
	if delivery {
		m.Sequence, m.Consumer = parseAckSubject(m.Reply)
	}
	return c.begin(frame.Push, "deliver", m)
}
