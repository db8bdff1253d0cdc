package rediswire

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func (c *Conversation) readFromServer(v Value) {
	switch {
	case c.isConfirmation(v):
		c.readConfirmation(v)
	case c.isChannelMessage(v):
		last := len(v.Items) - 1
		c.deliver([]Source{{Key: v.Item(last - 1).Text}}, v.Item(last))
	case c.isReply(v):
		r := c.unanswered[0]
		c.unanswered = c.unanswered[1:]
		c.isSubscribed = c.isSubscribed && r.command.Name() != "reset"
		for i := range r.Actions {
			c.events.Add(r.replyEvent(i, v))
		}
		c.deliver(r.Sources, v)
	}
}

// isReply reports whether the value answers the oldest open request. In RESP2, only its shape tells a push from a reply.
func (c *Conversation) isReply(v Value) bool {
	isPushed := v.Kind == Push || c.isConfirmation(v) || c.isChannelMessage(v)
	return !isPushed && len(c.unanswered) > 0
}

func (c *Conversation) isConfirmation(v Value) bool {
	return c.hasUsedChannels && changesSubscriptions(v.Item(0).Text) && v.Item(2).Kind == Scalar
}

func (c *Conversation) isChannelMessage(v Value) bool {
	return (v.Kind == Push || c.isSubscribed) && slices.Contains([]string{"message", "pmessage", "smessage"}, v.Item(0).Text)
}

// readConfirmation counts the answers to a command that names several channels, because each gets its own.
func (c *Conversation) readConfirmation(v Value) {
	c.isSubscribed = v.Kind != Push && v.Item(2).Text != "0"
	if len(c.unanswered) == 0 || c.unanswered[0].command.Name() != v.Item(0).Text {
		return
	}
	r := c.unanswered[0]
	if r.confirmationCount++; r.confirmationCount >= len(r.command)-1 {
		c.unanswered = c.unanswered[1:]
	}
}

func (c *Conversation) deliver(sources []Source, reply Value) {
	if len(sources) == 0 {
		return
	}
	for _, m := range c.interpreter.Deliveries(sources, reply) {
		c.events.BeginExchange(frame.Push, string(label.Deliver), m)
	}
}

// replyEvent ends the exchange of the action with the index.
func (r *request) replyEvent(i int, reply Value) frame.Event {
	a := r.Actions[i]
	if isTransaction := r.command.Name() == "exec"; isTransaction && reply.Kind == Null {
		reply = Value{Kind: Error, Text: "the transaction did not run, because a watched key had changed"}
	} else if isTransaction && reply.Kind == List {
		reply = reply.Item(a.CommandIndex)
	}
	e := frame.Event{Kind: frame.Reply, Exchange: r.firstExchange + uint64(i), Label: string(a.Label), Rows: -1}
	if reply.Kind == Error && (a.Message != nil || !r.expects(reply.Text)) {
		e.Error, e.RefusedWith = frame.OneLine(reply.Text, frame.MaxErrorTextBytes), string(r.refusedWith)
		return e
	}
	if e.ChangedRows = a.Label.Kind().IsPublish(); a.IDPrefix != "" && reply.Kind == String {
		e.StoredMessageID = a.IDPrefix + reply.Text
	}
	return e
}

// expects reports whether an error only tells a client what the server has or lacks. Healthy clients get these at each start.
func (r *request) expects(errorText string) bool {
	code, _, _ := strings.Cut(errorText, " ")
	return r.command.Name() == "client" || code == "NOSCRIPT" || code == "BUSYGROUP"
}
