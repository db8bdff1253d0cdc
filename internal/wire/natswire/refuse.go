package natswire

import (
	"encoding/json"
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// standInSubject is the subject of the request that the server gets in place of a refused publish. The request
// changes nothing. The server routes its answer to the client's subscription, and the codec puts the error into that
// answer. So the codec need not follow the client's subscriptions.
const standInSubject = "$JS.API.INFO"

var _ frame.Refuser = (*Conversation)(nil)

// optionsAskForNoResponders reports whether the options of a CONNECT ask for the status 503.
func optionsAskForNoResponders(text []byte) bool {
	var options struct {
		Headers      bool `json:"headers"`
		NoResponders bool `json:"no_responders"`
	}
	return json.Unmarshal(text, &options) == nil && options.Headers && options.NoResponders
}

// answersTo returns the ways in which the server can refuse a request. A message of a batch cannot be refused alone,
// because the server would take it for a gap.
func (c *Conversation) answersTo(e frame.Event) brokers.Answers {
	switch {
	case e.Label != "publish" || e.Batch != nil || len(e.Message.ReplySubject) > maxSubjectBytes:
		return 0
	case c.wantsNoResponders:
		return brokers.Acknowledged | brokers.IfUnroutable
	}
	return brokers.Acknowledged
}

// Refuse keeps a JetStream publish from the server, and has it answered with an error.
func (c *Conversation) Refuse(request frame.Event, r frame.Refusal) error {
	with := faults.Refusal(r.With)
	if err := brokers.Of(brokers.NATS).CheckRefusable(with, request.Answers); err != nil {
		return err
	}
	c.refusedReplySubject = request.Message.ReplySubject
	pending := c.pendingRequests.requestsByReplySubject[c.refusedReplySubject]
	pending[len(pending)-1].refusedWith = with
	c.pendingRequests.hasRefusals = true
	return nil
}

// Edit replaces a refused publish with its stand-in, and the answer to the stand-in with the error. It also
// replaces a request for a stream that would delete its messages.
func (c *Conversation) Edit(dir frame.Direction, f []byte) []byte {
	if dir == frame.FromServer {
		return c.editAnswer(f)
	}
	if changed := c.changedRequest; changed != nil {
		c.changedRequest = nil
		return changed
	}
	reply := c.refusedReplySubject
	if reply == "" {
		return f
	}
	c.refusedReplySubject = ""
	return fmt.Appendf(nil, "PUB %s %s 0\r\n\r\n", standInSubject, reply)
}

func (c *Conversation) editAnswer(f []byte) []byte {
	if !c.pendingRequests.hasRefusals {
		return f
	}
	l, err := parseControlLine(frame.FromServer, f)
	if err != nil || l.verb != verbMsg && l.verb != verbHMsg {
		return f
	}
	subject, subscription := l.fields[0], l.fields[1]
	pending := c.pendingRequests.requestsByReplySubject[string(subject)]
	if len(pending) == 0 {
		return f
	}
	var body string
	switch pending[0].refusedWith {
	case brokers.NoResponders:
		const status = headerVersion + " 503\r\n\r\n"
		return fmt.Appendf(nil, "HMSG %s %s %d %[3]d\r\n%s\r\n", subject, subscription, len(status), status)
	case brokers.APIError:
		body = `{"error":{"code":503,"err_code":10023,"description":"insufficient resources"},"stream":"","seq":0}`
	case brokers.TooLarge:
		body = `{"error":{"code":400,"err_code":10054,"description":"message size exceeds maximum allowed"},"stream":"","seq":0}`
	default:
		return f
	}
	return fmt.Appendf(nil, "MSG %s %s %d\r\n%s\r\n", subject, subscription, len(body), body)
}
