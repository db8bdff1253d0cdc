package pgwire

import (
	"encoding/binary"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// replication is the state of a connection in CopyBoth mode.
type replication struct {
	// unconfirmed is true if the server has sent WAL data after the client's latest confirmation.
	unconfirmed bool
	confirmed   uint64
	wal         pgoutput
}

// startStream resets the state for a new replication stream, and returns the stream's description for the reply
// event.
func (r *replication) startStream(s stream) *frame.Replication {
	*r = replication{wal: pgoutput{ended: s.unread != ""}}
	return &frame.Replication{Slot: s.slot, Unread: s.unread}
}

// readReplication decodes a server message in CopyBoth mode: WAL data or a keepalive. A keepalive only says how
// far the server has read its WAL.
func (c *Conversation) readReplication(body []byte) (event frame.Event, ok bool) {
	switch body[0] {
	case 'w':
		c.unconfirmed = true
		event = frame.Event{Kind: frame.Push, Label: "xlogdata"}
		if len(body) > walHeader {
			event.Replication = c.wal.read(body[walHeader:])
		}
		return event, true
	case 'k':
		return frame.Event{Kind: frame.Push, Label: "keepalive", Idle: true}, true
	}
	return frame.Event{}, false
}

// readStatusUpdate decodes a standby status update ("Streaming Replication Protocol"). The update has the byte 'r'
// and three WAL positions of 8 bytes each: written, flushed and applied. The server may discard its WAL up to the
// flushed position. An update is idle if it confirms no new data. Clients send idle updates to show that they are
// alive, and in response to the keepalives of an idle server.
func (c *Conversation) readStatusUpdate(body []byte) frame.Event {
	const flushed, end = 9, 17
	event := frame.Event{Kind: frame.OneWay, Label: "status", Idle: true}
	if len(body) < end {
		return event
	}
	position := binary.BigEndian.Uint64(body[flushed:end])
	event.Replication = &frame.Replication{Position: position}
	if position > c.confirmed {
		event.Idle = !c.unconfirmed
		c.confirmed, c.unconfirmed = position, false
	}
	return event
}
