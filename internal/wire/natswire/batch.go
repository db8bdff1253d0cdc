package natswire

import (
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These operation codes appear in the reply subject of a message in a JetStream fast batch. The code 0 starts the
// batch.
const (
	fastAppend = "1"
	fastCommit = "2"
	fastEnd    = "3" // commits, and is not stored itself
	fastPing   = "4"
)

// fastSubject is the reply subject of a message of a fast batch: INBOX.ID.FLOW.GAPS.NUMBER.OPERATION.$FI.
type fastSubject struct {
	id, operation string
	number        uint64
}

func readFast(subject string) (s fastSubject, found bool) {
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
	return fastSubject{id: tokens[0], operation: tokens[4], number: number}, err == nil
}

func (s fastSubject) commits() bool { return s.operation == fastCommit || s.operation == fastEnd }

// commitKey returns the map key for the batch's pending commit. The key is not the reply subject, because a
// replicated stream may answer the commit on the reply subject of an earlier message.
func (s fastSubject) commitKey() string { return "end of " + s.id }

// assignBatch sets e.Batch if the published message is part of a batch. It returns the map key for the pending
// publish, or "" if the server will not answer.
func assignBatch(e *frame.Event) (awaits string) {
	m := e.Message
	member := func(id string, number uint64, stored bool) {
		e.Batch = &frame.Batch{ID: id, First: number, Last: number, Key: header(m, "Nats-Msg-Id")}
		if !stored {
			e.Message = nil
		}
	}
	s, fast := readFast(m.Reply)
	if !fast {
		if id := header(m, "Nats-Batch-Id"); id != "" {
			number, _ := strconv.ParseUint(header(m, "Nats-Batch-Sequence"), 10, 64) // the server refuses a value that is not a number
			member(id, number, header(m, "Nats-Batch-Commit") != "eob")
		}
		return m.Reply
	}
	if s.operation == fastPing {
		e.Label, e.Message = "batch ping", nil
		return ""
	}
	member(s.id, s.number, s.operation != fastEnd)
	switch {
	case s.commits():
		return s.commitKey()
	case s.operation == fastAppend:
		return ""
	}
	return m.Reply
}

// readFastBatchAnswer decodes a server message about a JetStream fast batch. The server always answers only the
// start and the commit of a batch. Any other message from the server becomes a [frame.Push] event.
func (c *Conversation) readFastBatchAnswer(s fastSubject, m *frame.Message, status string) frame.Event {
	a := readAnswer(m.Data, status)
	p, found := c.waiting.take(m.Subject)
	if !found && a.Type == "" && (s.commits() || a.Batch != "") {
		p, found = c.waiting.take(s.commitKey())
	}
	if found {
		return reply(p, m, a)
	}
	event := c.begin(frame.Push, "batch ack", nil)
	event.Batch, event.Error = a.covers(s.id, s.number), a.refusal
	return event
}

// covers returns the range of batch messages that this answer confirms or rejects, or nil if the range is empty.
// The parameter number identifies the message that the server is answering.
func (a answer) covers(id string, number uint64) *frame.Batch {
	b := &frame.Batch{ID: id, First: 1}
	switch {
	case a.Type == "ack":
		b.Last = a.Seq
	case a.Type == "gap":
		b.First, b.Last = a.Expected, max(a.Seq, 1)-1
	case a.Type == "err":
		b.First, b.Last = a.Seq, a.Seq
	case a.Batch != "" && a.refusal == "":
		b.Last = a.Count
	case a.refusal != "" || a.Stream != "": // a server without batch support stores each message at once
		b.First, b.Last = number, number
	}
	if b.Last < b.First {
		return nil
	}
	return b
}

func header(m *frame.Message, name string) string {
	if values := m.Header[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}
