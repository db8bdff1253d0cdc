package natswire

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// jetStreamReply is JetStream's response to a publish or to an API call.
type jetStreamReply struct {
	Stream string `json:"stream"`
	// Seq is the message's sequence number in the stream. If Type is set, Seq is the message's number within its
	// batch instead.
	Seq       uint64 `json:"seq"`
	Duplicate bool   `json:"duplicate"`
	// Batch is the id of a batch that has ended. Count is the number of messages in that batch.
	Batch string `json:"batch"`
	Count uint64 `json:"count"`
	// Type is "ack", "gap" or "err" in an answer to a JetStream fast batch. For a gap, ExpectedSeq is the number of
	// the first missing message.
	Type        string `json:"type"`
	ExpectedSeq uint64 `json:"last_seq"`
	// Total is the number of streams in an answer that lists streams.
	Total int `json:"total"`
	// Created and Now are times on the server's clock, in an answer that describes a stream.
	Created time.Time `json:"created"`
	Now     time.Time `json:"ts"`
	Error   *struct {
		Code        int    `json:"code"`
		ErrCode     int    `json:"err_code"`
		Description string `json:"description"`
	} `json:"error"`

	errorText string
}

// parseJetStreamReply parses the body and the status of a server message. If the body is not a JetStream response,
// the result is empty.
func parseJetStreamReply(body []byte, status string) (a jetStreamReply) {
	switch {
	case status >= "400":
		a.errorText = statusError(status)
	case len(body) == 0 || body[0] != '{' || json.Unmarshal(body, &a) != nil:
		return jetStreamReply{}
	case a.Error != nil:
		a.errorText = fmt.Sprintf("%d: %s", cmp.Or(a.Error.ErrCode, a.Error.Code), frame.OneLine(a.Error.Description, frame.MaxErrorTextBytes))
	case a.Type == "gap":
		a.errorText = fmt.Sprintf("message %d of the batch came in place of message %d", a.Seq, a.ExpectedSeq)
	}
	return a
}

// replyEvent returns the reply event for the pending request p. The parameter m is the server's message, and a is its
// parsed body.
func replyEvent(p pendingRequest, m *frame.Message, a jetStreamReply) frame.Event {
	event := frame.Event{Kind: frame.Reply, Exchange: p.exchangeID, Label: p.label, Rows: -1, Message: m, Error: a.errorText, Destinations: destinationsIn(p, a)}
	stored := p.label == "publish" && a.Stream != "" && a.errorText == ""
	if stored {
		m.Sequence, event.ChangedRows = a.Seq, !a.Duplicate
	}
	if p.batch != nil {
		event.Batch = a.answeredMessageRange(p.batch.ID, p.batch.Last)
		if event.Batch == nil || event.Batch.Last != p.batch.Last {
			m.Sequence = 0 // the sequence number belongs to an earlier message
		}
	}
	return event
}
