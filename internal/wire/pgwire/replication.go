package pgwire

import (
	"encoding/binary"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// replication is the state of a connection in CopyBoth mode.
type replication struct {
	// unconfirmed is true if the server has sent data since the client last confirmed a position.
	unconfirmed bool
	confirmed   uint64
	wal         pgoutput
}

// startStream starts a stream, and returns its description for the reply.
func (r *replication) startStream(s stream) *frame.Replication {
	*r = replication{wal: pgoutput{ended: s.unread != ""}}
	return &frame.Replication{Slot: s.slot, Unread: s.unread}
}

// readReplication decodes a server message in CopyBoth mode: WAL data or a keepalive. A keepalive only says how far the
// server has read.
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

// readStatusUpdate decodes a standby status update: 'r', then the written, flushed and applied positions, 8 bytes each
// ("Streaming Replication Protocol"). The server may discard its log up to the flushed position. An update is idle
// if it confirms no new data. Clients send such updates to show that they are alive, and to follow the keepalives
// of an idle server.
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
