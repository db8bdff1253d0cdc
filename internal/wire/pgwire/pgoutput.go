package pgwire

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// maxText is how much of a row is told, in bytes.
const maxText = 64 << 10

// walHeader is what stands before the plugin's message in WAL data: w, two
// positions and a time ("Streaming Replication Protocol").
const walHeader = 25

const (
	unreadStreamed = "transactions are sent before they commit: turn streaming and two_phase off for the trial"
	unreadMessage  = "the stream has a message that the plugin pgoutput does not send"
)

// pgoutput reads the messages of the plugin of that name ("Logical Replication
// Message Formats"). Of a transaction it keeps where it committed, and of its rows
// nothing.
//
// The position that Begin calls final is where the record of the commit begins, by
// which the server decides what a restart sends again: a transaction is left out
// when that is below the confirmed position (replication/logical/decode.c,
// DecodeCommit; snapbuild.c, SnapBuildXactNeedsSkip). The end of the transaction,
// which Commit tells as well, is what clients confirm.
//
// From protocol version 2 on, a transaction may be streamed before it commits, and
// from 3 on be prepared: its rows then come before anybody knows where it will have
// committed, and their messages have another form.
type pgoutput struct {
	commit uint64 // of the transaction under way; 0 between two
	ended  bool   // it cannot be read any more
}

// read takes the plugin's message. It returns nil for one that says nothing of a
// row.
func (p *pgoutput) read(b []byte) *frame.Replication {
	if p.ended || len(b) == 0 {
		return nil
	}
	switch kind, r := b[0], (&frame.Fields{Rest: b[1:]}); kind {
	case 'B':
		position := r.Number(8)
		if position == 0 || p.commit != 0 {
			return p.end(unreadMessage)
		}
		p.commit = position
		return nil
	case 'C':
		if p.commit == 0 {
			return p.end(unreadMessage)
		}
		p.commit = 0
		return nil
	case 'I', 'U', 'D':
		if p.commit == 0 {
			return p.end(unreadMessage)
		}
		return &frame.Replication{Position: p.commit, Text: rowText(r)}
	case 'M':
		return p.message(r)
	case 'R', 'Y', 'O', 'T': // a table, a type, an origin, an emptied table
		return nil
	case 'S', 'E', 'c', 'A', 'b', 'P', 'K', 'r', 'p':
		return p.end(unreadStreamed)
	}
	return p.end(unreadMessage)
}

// message reads what pg_logical_emit_message wrote: in a transaction it is as a row
// of that, and alone a transaction of its own.
func (p *pgoutput) message(r *frame.Fields) *frame.Replication {
	flags := r.Number(1)
	position := r.Number(8)
	if transactional := flags&1 != 0; transactional {
		position = p.commit
	}
	if r.Missing || position == 0 {
		return p.end(unreadMessage)
	}
	var text strings.Builder
	_, r.Rest = cstring(r.Rest) // its prefix
	column(r, &text)
	return &frame.Replication{Position: position, Text: text.String()}
}

func (p *pgoutput) end(why string) *frame.Replication {
	p.ended = true
	return &frame.Replication{Unread: why}
}

// rowText reads the columns of an insert, an update or a delete: behind the number of
// the table, one list of them or two, the old row and the new one.
func rowText(r *frame.Fields) string {
	var text strings.Builder
	r.Take(4)
	for {
		if kind := r.Number(1); kind != 'N' && kind != 'K' && kind != 'O' {
			return text.String()
		}
		for range r.Number(2) {
			if kind := r.Number(1); kind == 't' || kind == 'b' {
				column(r, &text)
			}
		}
	}
}

// column reads a length and as many bytes, and adds them to the text. A column in
// binary form is added as it stands: that of a text is the text itself.
func column(r *frame.Fields, text *strings.Builder) {
	length := r.Number(4)
	if r.Missing {
		return
	}
	value := r.Take(min(length, uint64(len(r.Rest)))) // the message may be cut short
	if text.Len() > 0 && text.Len() < maxText {
		text.WriteByte('\n')
	}
	text.Write(value[:min(len(value), maxText-text.Len())])
}
