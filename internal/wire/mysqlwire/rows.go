package mysqlwire

import (
	"encoding/binary"
	"strings"
	"uuid"
)

const (
	// maxRowTextBytes is how many bytes of its rows an event carries at most. One event can have many rows.
	maxRowTextBytes = 256 << 10
	uuidBytes       = 16
	// maxJSONValues bounds the work on a document whose offsets form a loop.
	maxJSONValues = 1 << 14
)

// rowText collects the texts in the rows of an event. Numbers and times name no order, and are left out.
type rowText struct {
	strings.Builder
	jsonValues int
}

// rowsText returns the columns of a row event as lines. The reader stands after the event's flags.
func rowsText(kind eventType, columns []column, r *fields) string {
	if kind >= insertEvent {
		r.ReadBytes(max(r.number(2), 2) - 2) // extra data, whose length includes itself
	}
	count := r.packedNumber()
	images := [][]byte{r.bitmap(count)}
	if kind == oldUpdateEvent || kind == updateEvent {
		images = append(images, r.bitmap(count))
	}
	var text rowText
	if count != uint64(len(columns)) || kind == partialUpdateEvent {
		text.addLine(r.UnreadBytes) // the texts are in there, between other bytes
		return text.String()
	}
	for left := -1; len(r.UnreadBytes) > 0 && len(r.UnreadBytes) != left; {
		left = len(r.UnreadBytes)
		for _, present := range images {
			text.addRow(columns, present, r)
		}
	}
	return text.String()
}

func (t *rowText) addRow(columns []column, present []byte, r *fields) {
	var sent []column
	for i, c := range columns {
		if hasBit(present, i) {
			sent = append(sent, c)
		}
	}
	nulls := r.bitmap(uint64(len(sent)))
	for i, c := range sent {
		switch {
		case hasBit(nulls, i):
		case c.lengthBytes == 0:
			r.ReadBytes(c.size)
		default:
			length := r.number(c.lengthBytes)
			t.addValue(c, r.ReadBytes(min(length, uint64(len(r.UnreadBytes))))) // the packet may be cut short
		}
	}
}

func (t *rowText) addValue(c column, value []byte) {
	if c.kind == jsonType && len(value) > 0 {
		t.addJSON(value[0], value[1:])
		return
	}
	t.addLine(value)
	// People keep a UUID in a BINARY(16), of which the log drops the zeros at the end.
	if len(value) <= uuidBytes && c.kind == charType && c.size == uuidBytes || len(value) == uuidBytes && c.kind == varcharType {
		var b [uuidBytes]byte
		copy(b[:], value)
		t.addLine([]byte(uuid.UUID(b).String()))
	}
}

// addJSON adds the strings of a value in MySQL's binary JSON. An object or an array has a count and a size, the entries
// of its keys, and then a type and an offset for each value.
func (t *rowText) addJSON(kind byte, value []byte) {
	const smallObject, largeObject, largeArray, text = 0, 1, 3, 12
	switch {
	case kind == text:
		if length, n := binary.Uvarint(value); n > 0 {
			t.addLine(value[n:][:min(length, uint64(len(value)-n))])
		}
	case kind <= largeArray:
		r, width := newFields(value), 2+2*uint64(kind&1)
		count := r.number(width)
		if r.ReadBytes(width); kind == smallObject || kind == largeObject {
			r.ReadBytes(count * (width + 2))
		}
		for ; count > 0 && !r.IsTruncated && t.jsonValues < maxJSONValues; count-- {
			t.jsonValues++
			if kind, offset := byte(r.number(1)), r.number(width); offset > 0 && offset < uint64(len(value)) {
				t.addJSON(kind, value[offset:])
			}
		}
	}
}

func (t *rowText) addLine(value []byte) {
	if t.Len() > 0 && t.Len() < maxRowTextBytes {
		t.WriteByte('\n')
	}
	t.Write(value[:min(len(value), maxRowTextBytes-t.Len())])
}
