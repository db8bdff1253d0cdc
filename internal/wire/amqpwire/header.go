package amqpwire

import (
	"math"
	"math/big"
	"strconv"
	"time"
)

const (
	// maxTableValues and maxTableDepth limit how much of one AMQP table is decoded. Each nested field repeats the names of
	// its parent tables, so a small frame could otherwise produce a lot of text.
	maxTableValues = 1024
	maxTableDepth  = 8
)

// decodeHeaders returns the properties and the headers of a message as text. If a property and a header have the
// same name, the header's value is used. For malformed input, the result is empty.
func decodeHeaders(a arguments) map[string][]string {
	names := [...]string{"content-type", "content-encoding", "headers", "delivery-mode", "priority", "correlation-id",
		"reply-to", "expiration", "message-id", "timestamp", "type", "user-id", "app-id", "cluster-id"}
	var texts [len(names)]string
	var table []byte
	flags := a.ReadUint(2)
	for i, name := range names {
		switch {
		case flags&(1<<(15-i)) == 0:
		case name == "headers":
			table = a.ReadLongBytes()
		case name == "delivery-mode", name == "priority":
			texts[i] = strconv.FormatUint(a.ReadUint(1), 10)
		case name == "timestamp":
			texts[i] = formatTime(a.ReadUint(8))
		default:
			texts[i] = a.ReadShortString()
		}
	}
	h := tableFlattener{header: map[string][]string{}}
	t := arguments{UnreadBytes: table}
	if h.readTable("", &t, 0); a.IsTruncated || t.IsTruncated {
		return nil
	}
	for i, text := range texts {
		if text != "" && h.header[names[i]] == nil {
			h.header[names[i]] = []string{text}
		}
	}
	if len(h.header) == 0 {
		return nil
	}
	return h.header
}

// tableFlattener collects an AMQP table as text. A field of a nested table is named "table.field", and the elements of an
// array become several values of one name.
type tableFlattener struct {
	header     map[string][]string
	valueCount int
}

func (h *tableFlattener) readTable(prefix string, a *arguments, depth int) {
	for len(a.UnreadBytes) > 0 && h.valueCount < maxTableValues {
		name := prefix + a.ReadShortString()
		h.readValue(name, a, depth)
	}
}

func (h *tableFlattener) readArray(name string, a *arguments, depth int) {
	for len(a.UnreadBytes) > 0 && h.valueCount < maxTableValues {
		h.readValue(name, a, depth)
	}
}

func (h *tableFlattener) readValue(name string, a *arguments, depth int) {
	h.valueCount++
	kind := a.ReadUint(1)
	if kind == 'F' || kind == 'A' {
		inner := arguments{UnreadBytes: a.ReadLongBytes()}
		switch {
		case depth == maxTableDepth:
		case kind == 'F':
			h.readTable(name+".", &inner, depth+1)
		default:
			h.readArray(name, &inner, depth+1)
		}
		a.IsTruncated = a.IsTruncated || inner.IsTruncated
		return
	}
	text := readScalarAsText(byte(kind), a)
	if !a.IsTruncated {
		h.header[name] = append(h.header[name], text)
	}
}

// readScalarAsText reads one value that is neither a table nor an array.
func readScalarAsText(kind byte, a *arguments) string {
	switch kind {
	case 'S', 'x':
		return string(a.ReadLongBytes())
	case 't':
		return strconv.FormatBool(a.ReadUint(1) != 0)
	case 'b':
		return strconv.Itoa(int(int8(a.ReadUint(1))))
	case 'B':
		return strconv.FormatUint(a.ReadUint(1), 10)
	case 's':
		return strconv.Itoa(int(int16(a.ReadUint(2))))
	case 'u':
		return strconv.FormatUint(a.ReadUint(2), 10)
	case 'I':
		return strconv.Itoa(int(int32(a.ReadUint(4))))
	case 'i':
		return strconv.FormatUint(a.ReadUint(4), 10)
	case 'l', 'L':
		return strconv.FormatInt(int64(a.ReadUint(8)), 10)
	case 'f':
		return strconv.FormatFloat(float64(math.Float32frombits(uint32(a.ReadUint(4)))), 'g', -1, 32)
	case 'd':
		return strconv.FormatFloat(math.Float64frombits(a.ReadUint(8)), 'g', -1, 64)
	case 'D':
		scale := int(a.ReadUint(1))
		return formatDecimal(int32(a.ReadUint(4)), scale)
	case 'T':
		return formatTime(a.ReadUint(8))
	case 'V':
		return ""
	}
	a.UnreadBytes, a.IsTruncated = nil, true // the length of an unknown type is unknown too
	return ""
}

// formatDecimal formats n with scale digits after the decimal point.
func formatDecimal(n int32, scale int) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	return new(big.Rat).SetFrac(big.NewInt(int64(n)), unit).FloatString(scale)
}

// formatTime formats a Unix time in seconds.
func formatTime(seconds uint64) string {
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}
