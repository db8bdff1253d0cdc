package pgwire

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// The messages of pgoutput, written by hand from the manual's "Logical Replication
// Message Formats".

func number64(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }
func number32(n uint32) string { return string(binary.BigEndian.AppendUint32(nil, n)) }
func number16(n uint16) string { return string(binary.BigEndian.AppendUint16(nil, n)) }

// walData is a plugin's message as the server sends it.
func walData(message string) *pgproto3.CopyData {
	return &pgproto3.CopyData{Data: []byte("w" + number64(1) + number64(2) + number64(3) + message)}
}

// beginning is a Begin: where the commit is, when, and the transaction's id.
func beginning(commit uint64) string { return "B" + number64(commit) + number64(5) + number32(6) }

// ending is a Commit: flags, where it is, the transaction's end, and when.
func ending(commit uint64) string {
	return "C\x00" + number64(commit) + number64(commit+48) + number64(5)
}

// tuple is a row: null, unchanged, and columns of a kind of their own in front.
func tuple(columns ...string) string {
	b := number16(uint16(len(columns)))
	for _, c := range columns {
		if c == "n" || c == "u" {
			b += c
			continue
		}
		b += c[:1] + number32(uint32(len(c)-1)) + c[1:]
	}
	return b
}

func insertion(columns ...string) string { return "I" + number32(16384) + "N" + tuple(columns...) }

func logical(flags byte, position uint64, prefix, content string) string {
	return "M" + string(flags) + number64(position) + prefix + "\x00" + number32(uint32(len(content))) + content
}

const pgoutputStream = `START_REPLICATION SLOT "s" LOGICAL 0/0 (proto_version '1', publication_names '"events"')`

// streaming is a talk in which a stream has begun, with a clean page.
func streaming(t *testing.T, command string) *talk {
	k := readyTalk(t)
	k.client(ask(command))
	k.server(&pgproto3.CopyBothResponse{})
	k.lines = nil
	return k
}

func TestRowsOfAStream(t *testing.T) {
	const relation = "R" + "\x00\x00\x40\x00" + "public\x00outbox\x00d\x00\x00"
	for _, c := range []struct {
		name     string
		messages []string
		want     []string // of each message, without its number
	}{
		{"a transaction", []string{beginning(70), relation, insertion("t1", "to1"), ending(70)},
			[]string{"", "", `position=70 text="1\no1"`, ""}},
		{"two transactions", []string{beginning(70), insertion("to1"), ending(70), beginning(90), insertion("to2"), ending(90)},
			[]string{"", `position=70 text="o1"`, "", "", `position=90 text="o2"`, ""}},
		{"a transaction without a row", []string{beginning(70), ending(70)}, []string{"", ""}},
		{"nulls, what did not change, an empty text, and binary form", []string{beginning(70), insertion("n", "t", "u", "bo1", "t2")},
			[]string{"", `position=70 text="o1\n2"`}},
		{"an update with the old row", []string{beginning(70), "U" + number32(1) + "O" + tuple("told") + "N" + tuple("tnew")},
			[]string{"", `position=70 text="old\nnew"`}},
		{"an update without it", []string{beginning(70), "U" + number32(1) + "N" + tuple("tnew")}, []string{"", `position=70 text="new"`}},
		{"a delete by its key", []string{beginning(70), "D" + number32(1) + "K" + tuple("t7", "n")}, []string{"", `position=70 text="7"`}},
		{"a row cut short", []string{beginning(70), insertion("tabcdef")[:15]}, []string{"", `position=70 text="ab"`}},
		{"a row without its columns", []string{beginning(70), "I"}, []string{"", "position=70"}},
		{"a long row", []string{beginning(70), insertion("t"+strings.Repeat("x", maxRowTextBytes-2), "tyz", "tw")},
			[]string{"", fmt.Sprintf("position=70 text=%q", strings.Repeat("x", maxRowTextBytes-2)+"\ny")}},
		{"a message in a transaction", []string{beginning(70), logical(1, 60, "p", "o1"), ending(70)}, []string{"", `position=70 text="o1"`, ""}},
		{"a message alone", []string{logical(0, 60, "p", "o1"), beginning(70)}, []string{`position=60 text="o1"`, ""}},
		{"an origin, a type and an emptied table", []string{beginning(70), "O" + number64(3) + "x\x00", "Y....", "T....", insertion("to1")},
			[]string{"", "", "", "", `position=70 text="o1"`}},
		{"a transaction streamed before it commits", []string{beginning(70), insertion("to1"), ending(70), "S" + number32(9) + "\x01", "I" + number32(9) + number32(1) + "N" + tuple("to2"), "E", beginning(90), insertion("to3")},
			[]string{"", `position=70 text="o1"`, "", "unread: " + reasonStreamedTransaction, "", "", "", ""}},
		{"a prepared transaction", []string{"b" + number64(5) + number64(6)}, []string{"unread: " + reasonStreamedTransaction}},
		{"a row outside a transaction", []string{insertion("to1"), beginning(70), insertion("to2")}, []string{"unread: " + reasonUnknownMessage, "", ""}},
		{"an end without a beginning", []string{ending(70)}, []string{"unread: " + reasonUnknownMessage}},
		{"a beginning in a transaction", []string{beginning(70), beginning(80)}, []string{"", "unread: " + reasonUnknownMessage}},
		{"a beginning cut short", []string{beginning(70)[:5]}, []string{"unread: " + reasonUnknownMessage}},
		{"a message that is none", []string{"?"}, []string{"unread: " + reasonUnknownMessage}},
		{"a message of a transaction outside one", []string{logical(1, 60, "p", "o1")}, []string{"unread: " + reasonUnknownMessage}},
		{"nothing", []string{""}, []string{""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := streaming(t, pgoutputStream)
			var want []string
			for i, m := range c.messages {
				k.server(walData(m))
				line := fmt.Sprintf("push #%d xlogdata", i+3)
				if c.want[i] != "" {
					line += ", " + c.want[i]
				}
				want = append(want, line)
			}
			k.want(want...)
		})
	}
}

// TestARowBelongsToItsEvent: the codec may be given the same memory again.
func TestARowBelongsToItsEvent(t *testing.T) {
	k := streaming(t, pgoutputStream)
	k.server(walData(beginning(70)))
	bytes := encoded(t, walData(insertion("to1")))
	events, err := k.c.Read(frame.FromServer, bytes)
	if err != nil {
		t.Fatal(err)
	}
	clear(bytes)
	if got := events[0].Replication.RowText; got != "o1" {
		t.Errorf("the row says %q", got)
	}
}

// TestTheNextStreamBeginsAnew: what one stream left open is not the next one's.
func TestTheNextStreamBeginsAnew(t *testing.T) {
	k := streaming(t, pgoutputStream)
	k.server(walData(beginning(70)))
	k.client(&pgproto3.CopyDone{})
	k.server(&pgproto3.CopyDone{}, done("START_STREAMING"), idle)
	k.client(ask(strings.Replace(pgoutputStream, `"s"`, "other", 1)))
	k.server(&pgproto3.CopyBothResponse{}, walData(insertion("to1")))
	k.want("push #3 xlogdata", "request #4 start_replication", "reply #4 start_replication, slot=other", "push #5 xlogdata, unread: "+reasonUnknownMessage)
}

// TestOtherPluginsAreNotRead: what they send may look like a message of pgoutput.
func TestOtherPluginsAreNotRead(t *testing.T) {
	for _, c := range []struct{ command, told string }{
		{pgoutputStream, "slot=s"},
		{`start_replication slot s logical 16/B374D848 ("proto_version" '2', "streaming" 'on', publication_names 'a,b', messages)`, "slot=s"},
		{`START_REPLICATION SLOT "a ""b""" LOGICAL 0/0 (publication_names 'it''s', proto_version '1')`, `slot=a "b"`},
		{`START_REPLICATION SLOT Relay LOGICAL 0/0 ("include-xids" '1')`, "slot=relay unread: " + reasonUnknownPlugin},
		{`START_REPLICATION SLOT s LOGICAL 0/0`, "slot=s unread: " + reasonUnknownPlugin},
		{`START_REPLICATION SLOT s LOGICAL 0/0 (note 'proto_version', other 'publication_names')`, "slot=s unread: " + reasonUnknownPlugin},
		{`START_REPLICATION SLOT s LOGICAL 0/0 (publication_names 'a')`, "slot=s unread: " + reasonUnknownPlugin},
		{`START_REPLICATION SLOT s LOGICAL 0/0 (proto_version '1')`, "slot=s unread: " + reasonUnknownPlugin},
		{`START_REPLICATION SLOT s PHYSICAL 0/0 TIMELINE 1`, "slot=s unread: " + reasonPhysicalReplication},
		{`START_REPLICATION SLOT s 0/0`, "slot=s unread: " + reasonPhysicalReplication},
		{`START_REPLICATION 0/0`, "unread: " + reasonPhysicalReplication},
		{`START_REPLICATION`, "unread: " + reasonPhysicalReplication},
		{`START_REPLICATION SLOT`, "unread: " + reasonPhysicalReplication},
		{`START_REPLICATION SLOT "s`, "slot=s unread: " + reasonPhysicalReplication},
	} {
		t.Run(c.command, func(t *testing.T) {
			k := readyTalk(t)
			k.client(ask(c.command))
			k.server(&pgproto3.CopyBothResponse{}, walData(beginning(70)), walData(insertion("to1")))
			row := "push #4 xlogdata"
			if !strings.Contains(c.told, "unread") {
				row += `, position=70 text="o1"`
			}
			k.want("request #2 start_replication", "reply #2 start_replication, "+c.told, "push #3 xlogdata", row)
		})
	}
}
