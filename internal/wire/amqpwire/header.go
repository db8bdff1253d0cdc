package amqpwire

import (
	"math"
	"math/big"
	"strconv"
	"time"
)

const (
	// maxValues and maxDepth bound what is told of one table: the names of nested
	// tables are joined, and a small frame could make much of that.
	maxValues = 1024
	maxDepth  = 8
)

// headerOf reads the properties of a message and its table of headers as text.
// Where both have the same name it is the header's. A malformed header tells
// nothing.
func headerOf(a arguments) map[string][]string {
	names := [...]string{"content-type", "content-encoding", "headers", "delivery-mode", "priority", "correlation-id",
		"reply-to", "expiration", "message-id", "timestamp", "type", "user-id", "app-id", "cluster-id"}
	var texts [len(names)]string
	var table []byte
	flags := a.Number(2)
	for i, name := range names {
		switch {
		case flags&(1<<(15-i)) == 0:
		case name == "headers":
			table = a.Long()
		case name == "delivery-mode", name == "priority":
			texts[i] = strconv.FormatUint(a.Number(1), 10)
		case name == "timestamp":
			texts[i] = clock(a.Number(8))
		default:
			texts[i] = a.Short()
		}
	}
	h := flat{header: map[string][]string{}}
	t := arguments{Rest: table}
	if h.table("", &t, 0); a.Missing || t.Missing {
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

// flat is a table as text: the fields of a table in it have its name and a dot
// in front, and the values of an array are the values of one name.
type flat struct {
	header map[string][]string
	values int
}

func (h *flat) table(prefix string, a *arguments, depth int) {
	for len(a.Rest) > 0 && h.values < maxValues {
		name := prefix + a.Short()
		h.value(name, a, depth)
	}
}

func (h *flat) array(name string, a *arguments, depth int) {
	for len(a.Rest) > 0 && h.values < maxValues {
		h.value(name, a, depth)
	}
}

func (h *flat) value(name string, a *arguments, depth int) {
	h.values++
	kind := a.Number(1)
	if kind == 'F' || kind == 'A' {
		inner := arguments{Rest: a.Long()}
		switch {
		case depth == maxDepth:
		case kind == 'F':
			h.table(name+".", &inner, depth+1)
		default:
			h.array(name, &inner, depth+1)
		}
		a.Missing = a.Missing || inner.Missing
		return
	}
	text := textOf(byte(kind), a)
	if !a.Missing {
		h.header[name] = append(h.header[name], text)
	}
}

// textOf reads one value that is no table and no array.
func textOf(kind byte, a *arguments) string {
	switch kind {
	case 'S', 'x':
		return string(a.Long())
	case 't':
		return strconv.FormatBool(a.Number(1) != 0)
	case 'b':
		return strconv.Itoa(int(int8(a.Number(1))))
	case 'B':
		return strconv.FormatUint(a.Number(1), 10)
	case 's':
		return strconv.Itoa(int(int16(a.Number(2))))
	case 'u':
		return strconv.FormatUint(a.Number(2), 10)
	case 'I':
		return strconv.Itoa(int(int32(a.Number(4))))
	case 'i':
		return strconv.FormatUint(a.Number(4), 10)
	case 'l', 'L':
		return strconv.FormatInt(int64(a.Number(8)), 10)
	case 'f':
		return strconv.FormatFloat(float64(math.Float32frombits(uint32(a.Number(4)))), 'g', -1, 32)
	case 'd':
		return strconv.FormatFloat(math.Float64frombits(a.Number(8)), 'g', -1, 64)
	case 'D':
		scale := int(a.Number(1))
		return decimal(int32(a.Number(4)), scale)
	case 'T':
		return clock(a.Number(8))
	case 'V':
		return ""
	}
	a.Rest, a.Missing = nil, true // how long it is nobody knows
	return ""
}

// decimal writes a number whose last digits, scale of them, are behind the
// point.
func decimal(n int32, scale int) string {
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	return new(big.Rat).SetFrac(big.NewInt(int64(n)), unit).FloatString(scale)
}

// clock writes the seconds since 1970 as a time.
func clock(seconds uint64) string {
	return time.Unix(int64(seconds), 0).UTC().Format(time.RFC3339)
}
