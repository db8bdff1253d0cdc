package pgwire

import (
	"encoding/binary"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// readServerMessage decodes a server message that has a type byte.
func (c *Conversation) readServerMessage(tag byte, body []byte) []frame.Event {
	first := c.queue.at(0)
	switch tag {
	case 'D':
		if first != nil {
			first.dataRows++
			c.hashReplyPart(first, tag, body)
		}
	case 'd':
		if c.streaming && len(body) > 0 {
			if event, ok := c.readReplication(body); ok {
				return c.oneWayEvent(frame.FromServer, event)
			}
		}
	case 'N', 'S':
		return c.partEvent(frame.FromServer, 0)
	case 'A':
		return c.oneWayEvent(frame.FromServer, frame.Event{Kind: frame.Push, Label: "notify"})
	case 'C':
		text, _ := cstring(body)
		return c.completeStatement(string(text))
	case 'I', 's', 'V':
		return c.completeStatement("")
	case 'E':
		return c.readError(body)
	case 'Z':
		status := byte('I')
		if len(body) > 0 {
			status = body[0]
		}
		return c.readReadyForQuery(status)
	case 'G':
		c.copyIn, c.copying = true, first.exchangeID()
		c.queue.dropSyncs()
		// The client sends its data only after this message, so the proxy must never withhold it.
		return c.partEvent(frame.FromServer, 0)
	case 'W':
		if first.exchangeID() != 0 {
			c.streaming = true
			event := c.replyEvent(first)
			event.Replication = c.startStream(first.statement.requestedStream())
			first.kind = alreadyAnswered
			return c.singleEvent(frame.FromServer, event)
		}
	case 'K':
		if len(body) >= 4 {
			return []frame.Event{{Kind: frame.Part, Exchange: first.withholdableExchangeID(), Backend: uint64(binary.BigEndian.Uint32(body))}}
		}
	}
	return c.partEvent(frame.FromServer, first.withholdableExchangeID())
}

// completeStatement handles the end of one statement. A CommandComplete has a tag; an EmptyQueryResponse, PortalSuspended
// or FunctionCallResponse has none.
func (c *Conversation) completeStatement(tag string) []frame.Event {
	first := c.queue.at(0)
	number := first.exchangeID()
	if number == 0 {
		return c.partEvent(frame.FromServer, 0)
	}
	c.hashReplyPart(first, 'C', []byte(tag))
	c.recordOutcome(first, tag)
	if first.kind != executing || c.queue.followedBySync(0) {
		return c.partEvent(frame.FromServer, number)
	}
	event := c.replyEvent(first)
	// Outside a transaction block, the implicit transaction stays open until a Sync, unless this statement ended
	// it.
	event.InTransaction = c.inBlock || first.ended == ""
	c.unsynced, c.worked = event.InTransaction && !c.inBlock, c.worked || !event.Idle
	c.queue.drop(1)
	return c.singleEvent(frame.FromServer, event)
}

// recordOutcome records the result of one statement in its request, and updates the transaction state.
func (c *Conversation) recordOutcome(e *pendingRequest, tag string) {
	t := e.statement.traitsAt(e.next)
	e.next++
	verb, rows := readTag(tag)
	if tag == "" && e.dataRows > 0 {
		rows = e.dataRows // a suspended portal has no tag
	}
	if rows >= 0 {
		e.rows = max(e.rows, 0) + rows
	}
	untouched := rows == 0 && t&uncounted == 0
	if !untouched && t&quiet == 0 && !quietTag(verb) {
		e.active = true
	}
	wrote := !untouched && (t&changes != 0 || rows > 0 && tagCountsChanges(verb))
	e.write = e.write || wrote
	switch verb {
	case "BEGIN", "START TRANSACTION":
		c.inBlock = true
	case "COMMIT":
		e.ended, c.inBlock, c.wrote = "commit", t&chain != 0, false
		return
	case "COMMIT PREPARED":
		e.ended = "commit"
	case "ROLLBACK":
		if t&rollbackTo != 0 {
			break
		}
		if e.ended == "" {
			e.ended = "rollback"
		}
		c.inBlock, c.wrote = t&chain != 0, false
		return
	case "ROLLBACK PREPARED":
		if e.ended == "" {
			e.ended = "rollback"
		}
	case "PREPARE TRANSACTION":
		c.inBlock, c.wrote = false, false
		return
	}
	if wrote && !c.inBlock {
		c.wrote = true
	}
}

// hashReplyPart adds one message of the reply to the hash of e.
func (c *Conversation) hashReplyPart(e *pendingRequest, tag byte, body []byte) {
	if e.requestHash != 0 {
		e.replyHash = c.idleReads.hashBytes(e.replyHash+uint64(tag), body)
		e.truncated = e.truncated || c.truncated
	}
}

// replyEvent returns the event that ends e.
func (c *Conversation) replyEvent(e *pendingRequest) frame.Event {
	same := c.idleReads.recordReply(e, c.inBlock)
	if e.transaction == c.transaction && (e.active && same == 0 || e.err != "") {
		c.busy = true
	}
	event := frame.Event{
		Kind: frame.Reply, Exchange: e.exchange, Label: e.label, Ended: e.ended, InTransaction: c.inBlock,
		Error: e.err, Rows: -1,
	}
	if e.err == "" {
		event.Rows, event.Write = e.rows, e.write
		event.Idle, event.Same = e.empty() || same != 0, same
	} else if e.ended == "commit" {
		event.Write = e.write // a part of the query was committed before the error
	}
	return event
}

// readError handles an ErrorResponse.
func (c *Conversation) readError(body []byte) []frame.Event {
	text, fatal := errorText(body)
	first := c.queue.at(0)
	number := first.exchangeID()
	switch {
	case fatal || first != nil && first.kind == connecting:
		return c.failAll(text)
	case first != nil && first.kind == alreadyAnswered:
		return c.partEvent(frame.FromServer, 0)
	case first != nil && first.kind == querying:
		c.copyIn = false
		if first.err == "" {
			first.err = text
		}
		return c.partEvent(frame.FromServer, number)
	}
	c.copyIn, c.wrote = false, false
	c.skipping, c.skipError = true, text
	n := c.queue.countBeforeSync()
	var events []frame.Event
	gone := 0
	for i := range n {
		e := c.queue.at(i)
		if i == 0 {
			e.err = text
		} else {
			e.err = "skipped: " + text
		}
		if !c.queue.followedBySync(i) {
			events = append(events, c.replyEvent(e))
			gone++
		}
	}
	c.queue.drop(gone)
	if events == nil {
		return c.partEvent(frame.FromServer, number)
	}
	return events
}

// failAll ends all open exchanges, because the server answers nothing after a fatal error.
func (c *Conversation) failAll(text string) []frame.Event {
	var events []frame.Event
	c.inBlock = false
	for i := range c.queue.len() {
		e := c.queue.at(i)
		if e.exchangeID() == 0 {
			continue
		}
		e.err = text
		if len(events) > 0 {
			e.err = "skipped: " + text
		}
		events = append(events, c.replyEvent(e))
	}
	c.queue.drop(c.queue.len())
	if events == nil {
		return c.partEvent(frame.FromServer, 0)
	}
	return events
}

// readReadyForQuery handles a ReadyForQuery message. That message completes one Sync or one simple query, and all
// unanswered requests before it.
func (c *Conversation) readReadyForQuery(status byte) []frame.Event {
	n := c.countAnswered()
	wasBlock, wrote := c.inBlock, c.wrote
	c.inBlock, c.wrote = status != 'I', false
	c.unsynced, c.worked = false, false
	events := c.scratch[frame.FromServer][:0]
	for i := range n {
		e := c.queue.at(i)
		if e.exchangeID() == 0 {
			continue
		}
		if c.skipping && e.err == "" {
			e.err = "skipped: " + c.skipError
		}
		events = append(events, c.replyEvent(e))
	}
	c.queue.drop(n)
	c.skipping, c.skipError = false, ""
	c.copying, c.copyIn, c.streaming, c.replication = 0, false, false, replication{}
	if c.queue.len() == 0 {
		c.open = c.inBlock
	}
	if len(events) == 0 {
		return c.singleEvent(frame.FromServer, frame.Event{Kind: frame.Part, InTransaction: c.inBlock})
	}
	last := &events[len(events)-1]
	switch {
	case last.Ended != "" || c.inBlock:
	case last.Error != "" && wasBlock:
		last.Ended = "rollback"
	case last.Error == "" && wrote:
		last.Ended = "commit"
	}
	return events
}

// countAnswered is the number of entries that a ReadyForQuery answers.
func (c *Conversation) countAnswered() int {
	if c.skipping {
		if n := c.queue.countBeforeSync(); n < c.queue.len() {
			return n + 1
		}
	}
	for i := range c.queue.len() {
		if c.queue.at(i).endsAtReadyForQuery() {
			return i + 1
		}
	}
	return c.queue.len()
}
