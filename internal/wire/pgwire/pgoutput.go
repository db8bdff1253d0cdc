package pgwire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxRowTextBytes is how many bytes of a row an event carries at most.
const maxRowTextBytes = 64 << 10

// walHeaderBytes is the length of the header of an XLogData message. The header holds the byte 'w', two WAL positions
// and a timestamp ("Streaming Replication Protocol").
const walHeaderBytes = 25

const (
	reasonStreamedTransaction = "transactions are sent before they commit: turn streaming and two_phase off for the trial"
	reasonUnknownMessage      = "the stream has a message that the plugin pgoutput does not send"
)

// pgoutputDecoder decodes the messages of the plugin pgoutput ("Logical Replication Message Formats"). It remembers only
// the WAL position of the current transaction's commit.
//
// The "final" position in a Begin message is the WAL position where the commit record starts. After a restart, the
// server does not resend a transaction whose final position is below the position that the client confirmed. See
// DecodeCommit in replication/logical/decode.c and SnapBuildXactNeedsSkip in snapbuild.c. Clients confirm the end
// position of the transaction, which they get from the Commit message.
//
// Protocol version 2 can stream a transaction before it commits, and version 3 can send a prepared transaction.
// The rows of such transactions have another format and arrive before their commit position is known. The codec
// stops decoding the stream at the first such transaction.
type pgoutputDecoder struct {
	commitLSN       uint64 // the commit position of the current transaction, or 0 between transactions
	stoppedDecoding bool   // the codec has stopped decoding this stream
}

// read decodes one message of the plugin. It returns nil for a message that has no row.
func (p *pgoutputDecoder) read(b []byte) *frame.Replication {
	if p.stoppedDecoding || len(b) == 0 {
		return nil
	}
	switch kind, r := b[0], (&frame.FieldReader{UnreadBytes: b[1:]}); kind {
	case 'B':
		position := r.ReadUint(8)
		if position == 0 || p.commitLSN != 0 {
			return p.stopDecoding(reasonUnknownMessage)
		}
		p.commitLSN = position
		return nil
	case 'C':
		if p.commitLSN == 0 {
			return p.stopDecoding(reasonUnknownMessage)
		}
		p.commitLSN = 0
		return nil
	case 'I', 'U', 'D':
		if p.commitLSN == 0 {
			return p.stopDecoding(reasonUnknownMessage)
		}
		return &frame.Replication{WALPosition: p.commitLSN, RowText: rowText(r)}
	case 'M':
		return p.readLogicalMessage(r)
	case 'R', 'Y', 'O', 'T': // the messages Relation, Type, Origin and Truncate
		return nil
	case 'S', 'E', 'c', 'A', 'b', 'P', 'K', 'r', 'p':
		return p.stopDecoding(reasonStreamedTransaction)
	}
	return p.stopDecoding(reasonUnknownMessage)
}

// readLogicalMessage decodes a message that pg_logical_emit_message wrote. A transactional message is treated as a row of its
// transaction. A non-transactional message is treated as a separate transaction.
func (p *pgoutputDecoder) readLogicalMessage(r *frame.FieldReader) *frame.Replication {
	flags := r.ReadUint(1)
	position := r.ReadUint(8)
	if transactional := flags&1 != 0; transactional {
		position = p.commitLSN
	}
	if r.IsTruncated || position == 0 {
		return p.stopDecoding(reasonUnknownMessage)
	}
	var text strings.Builder
	_, r.UnreadBytes = cutCString(r.UnreadBytes) // skip the message's prefix
	appendColumn(r, &text)
	return &frame.Replication{WALPosition: position, RowText: text.String()}
}

func (p *pgoutputDecoder) stopDecoding(why string) *frame.Replication {
	p.stoppedDecoding = true
	return &frame.Replication{UndecodableReason: why}
}

// rowText returns the columns of an insert, update or delete as text. The message has the table's OID, followed by
// the old row, the new row, or both.
func rowText(r *frame.FieldReader) string {
	var text strings.Builder
	r.ReadBytes(4)
	for {
		if kind := r.ReadUint(1); kind != 'N' && kind != 'K' && kind != 'O' {
			return text.String()
		}
		for range r.ReadUint(2) {
			if kind := r.ReadUint(1); kind == 't' || kind == 'b' {
				appendColumn(r, &text)
			}
		}
	}
}

// appendColumn appends one length-prefixed column to the text. It appends a binary column unchanged, because the binary
// form of a text is the text itself.
func appendColumn(r *frame.FieldReader, text *strings.Builder) {
	length := r.ReadUint(4)
	if r.IsTruncated {
		return
	}
	value := r.ReadBytes(min(length, uint64(len(r.UnreadBytes)))) // the message may be cut short
	if text.Len() > 0 && text.Len() < maxRowTextBytes {
		text.WriteByte('\n')
	}
	text.Write(value[:min(len(value), maxRowTextBytes-text.Len())])
}
