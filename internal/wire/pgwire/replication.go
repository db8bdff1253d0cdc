package pgwire

import (
	"encoding/binary"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// replication is the state of a connection in CopyBoth mode.
type replication struct {
	// hasUnconfirmedData is true if the server has sent WAL data after the client's latest confirmation.
	hasUnconfirmedData bool
	confirmedLSN       uint64
	// idleLSN is the position of the last keepalive before the unconfirmed data. That data commits after it.
	idleLSN    uint64
	walDecoder pgoutputDecoder
}

// startStream resets the state for a new replication stream, and returns the stream's description for the reply
// event.
func (r *replication) startStream(s replicationRequest) *frame.Replication {
	*r = replication{walDecoder: pgoutputDecoder{stoppedDecoding: s.undecodableReason != ""}}
	return &frame.Replication{Slot: s.slotName, UndecodableReason: s.undecodableReason}
}

// readReplication decodes a server message in CopyBoth mode: WAL data or a keepalive. A keepalive only says how
// far the server has read its WAL.
func (c *Conversation) readReplication(body []byte) (event frame.Event, ok bool) {
	switch body[0] {
	case 'w':
		c.hasUnconfirmedData = true
		event = frame.Event{Kind: frame.Push, Label: "xlogdata"}
		if len(body) > walHeaderBytes {
			event.Replication = c.walDecoder.read(body[walHeaderBytes:])
		}
		return event, true
	case 'k':
		const position, end = 1, 9
		if len(body) >= end && !c.hasUnconfirmedData {
			c.idleLSN = max(c.idleLSN, binary.BigEndian.Uint64(body[position:end]))
		}
		return frame.Event{Kind: frame.Push, Label: "keepalive", Idle: true}, true
	}
	return frame.Event{}, false
}

// readStatusUpdate decodes a standby status update ("Streaming Replication Protocol"). The update has the byte 'r'
// and three WAL positions of 8 bytes each: written, flushed and applied. The server may discard its WAL up to the
// flushed position. An update is idle if it confirms no new data. Clients send idle updates to show that they are
// alive, and in response to the keepalives of an idle server. Such a response can cross new data on its way, so its
// position decides whether it is idle. Otherwise the client's speed would decide which update gets which number.
func (c *Conversation) readStatusUpdate(body []byte) frame.Event {
	const flushed, end = 9, 17
	event := frame.Event{Kind: frame.OneWay, Label: "status", Idle: true}
	if len(body) < end {
		return event
	}
	position := binary.BigEndian.Uint64(body[flushed:end])
	event.Replication = &frame.Replication{WALPosition: position}
	if position > max(c.confirmedLSN, c.idleLSN) {
		event.Idle = !c.hasUnconfirmedData
		c.confirmedLSN, c.hasUnconfirmedData = position, false
	}
	return event
}
