package natswire

import (
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These operation codes appear in the reply subject of a message in a JetStream fast batch. The code 0 starts the
// batch.
const (
	fastBatchAppend = "1"
	fastBatchCommit = "2"
	fastBatchEnd    = "3" // commits the batch; the server does not store this message
	fastBatchPing   = "4"
)

// fastBatchSubject is the reply subject of a message of a fast batch: INBOX.ID.FLOW.GAPS.NUMBER.OPERATION.$FI.
type fastBatchSubject struct {
	batchID, operation string
	messageNumber      uint64
}

func parseFastBatchSubject(subject string) (s fastBatchSubject, found bool) {
	rest, found := strings.CutSuffix(subject, ".$FI")
	if !found {
		return s, false
	}
	tokens := strings.Split(rest, ".")
	if len(tokens) < 6 {
		return s, false
	}
	tokens = tokens[len(tokens)-5:]
	number, err := strconv.ParseUint(tokens[3], 10, 64)
	return fastBatchSubject{batchID: tokens[0], operation: tokens[4], messageNumber: number}, err == nil
}

func (s fastBatchSubject) isCommit() bool {
	return s.operation == fastBatchCommit || s.operation == fastBatchEnd
}

// pendingCommitMapKey returns the map key for the batch's pending commit. The key is not the reply subject, because a
// replicated stream may answer the commit on the reply subject of an earlier message.
func (s fastBatchSubject) pendingCommitMapKey() string { return "end of " + s.batchID }

// setBatchOfPublish sets e.Batch if the published message is part of a batch. It returns the map key for the pending
// publish, or "" if the server will not answer.
func setBatchOfPublish(e *frame.Event) (awaits string) {
	m := e.Message
	member := func(id string, number uint64, stored bool) {
		e.Batch = &frame.Batch{ID: id, First: number, Last: number, Key: firstHeaderValue(m, "Nats-Msg-Id")}
		if !stored {
			e.Message = nil
		}
	}
	s, fast := parseFastBatchSubject(m.ReplySubject)
	if !fast {
		if id := firstHeaderValue(m, "Nats-Batch-Id"); id != "" {
			number, _ := strconv.ParseUint(firstHeaderValue(m, "Nats-Batch-Sequence"), 10, 64) // the server refuses a value that is not a number
			member(id, number, firstHeaderValue(m, "Nats-Batch-Commit") != "eob")
		}
		return m.ReplySubject
	}
	if s.operation == fastBatchPing {
		e.Label, e.Message = "batch ping", nil
		return ""
	}
	member(s.batchID, s.messageNumber, s.operation != fastBatchEnd)
	switch {
	case s.isCommit():
		return s.pendingCommitMapKey()
	case s.operation == fastBatchAppend:
		return ""
	}
	return m.ReplySubject
}

// readFastBatchAnswer decodes a server message about a JetStream fast batch. Only the first message and the commit
// of a batch are certain to get a reply. Any other message from the server becomes a [frame.Push] event.
func (c *Conversation) readFastBatchAnswer(s fastBatchSubject, m *frame.Message, status string) frame.Event {
	a := parseJetStreamReply(m.Data, status)
	p, found := c.pendingRequests.removeOldest(m.Subject)
	if !found && a.Type == "" && (s.isCommit() || a.Batch != "") {
		p, found = c.pendingRequests.removeOldest(s.pendingCommitMapKey())
	}
	if found {
		return replyEvent(p, m, a)
	}
	event := c.beginExchange(frame.Push, "batch ack", nil)
	event.Batch, event.Error = a.answeredMessageRange(s.batchID, s.messageNumber), a.errorText
	return event
}

// answeredMessageRange returns the range of batch messages that this answer confirms or rejects, or nil if the range is empty.
// The parameter number identifies the message that the server is answering.
func (a jetStreamReply) answeredMessageRange(id string, number uint64) *frame.Batch {
	b := &frame.Batch{ID: id, First: 1}
	switch {
	case a.Type == "ack":
		b.Last = a.Seq
	case a.Type == "gap":
		b.First, b.Last = a.ExpectedSeq, max(a.Seq, 1)-1
	case a.Type == "err":
		b.First, b.Last = a.Seq, a.Seq
	case a.Batch != "" && a.errorText == "":
		b.Last = a.Count
	case a.errorText != "" || a.Stream != "": // a server without batch support stores each message at once
		b.First, b.Last = number, number
	}
	if b.Last < b.First {
		return nil
	}
	return b
}

func firstHeaderValue(m *frame.Message, name string) string {
	if values := m.Header[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}
