package rediswire

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These are the limits of one command or reply.
const (
	MaxFrameBytes = frame.MaxRead
	MaxDepth      = 32
)

var (
	errIncomplete = errors.New("redis: the frame is not complete")
	errTooLarge   = fmt.Errorf("redis: a command or a reply has more than %d bytes", MaxFrameBytes)
)

// Kind is what is left of a value's type when RESP2 and RESP3 are read alike.
type Kind uint8

// A Scalar is a number, a boolean or a status such as OK. A List may be a set, or a map with its keys and values in turn.
const (
	Null Kind = iota
	String
	Scalar
	Error
	List
	Push
)

// Value is a reply, or a part of one.
type Value struct {
	Kind  Kind
	Text  string
	Items []Value
}

// Item returns the item with the index, or a null if there is none.
func (v Value) Item(i int) Value {
	if i < 0 || i >= len(v.Items) {
		return Value{}
	}
	return v.Items[i]
}

// Texts returns the text of each item.
func (v Value) Texts() []string {
	texts := make([]string, len(v.Items))
	for i, item := range v.Items {
		texts[i] = item.Text
	}
	return texts
}

// parse reads the first frame in p, and returns its length.
func parse(dir frame.Direction, p []byte) (v Value, n int, err error) {
	p = p[:min(len(p), MaxFrameBytes)]
	r := &reader{rest: p}
	if dir == frame.FromClient && len(p) > 0 && p[0] != '*' {
		v, err = r.inlineCommand()
	} else {
		v, err = r.value(0)
	}
	if errors.Is(err, errIncomplete) && len(p) == MaxFrameBytes {
		err = errTooLarge
	}
	return v, len(p) - len(r.rest), err
}

type reader struct{ rest []byte }

// inlineCommand reads the plain words that health checks send.
func (r *reader) inlineCommand() (Value, error) {
	const tlsHandshake = 0x16
	if r.rest[0] == tlsHandshake {
		return Value{}, errors.New("redis: the client uses TLS")
	}
	line, rest, isWhole := bytes.Cut(r.rest, []byte("\n"))
	isBinary := bytes.ContainsFunc(line, func(c rune) bool { return c < ' ' && c != '\r' })
	if isBinary || bytes.ContainsAny(line, `"'`) {
		return Value{}, errors.New("redis: a command is neither an array nor a line of plain words")
	}
	if !isWhole {
		return Value{}, errIncomplete
	}
	v := Value{Kind: List}
	for word := range bytes.FieldsSeq(line) {
		v.Items = append(v.Items, Value{Kind: String, Text: string(word)})
	}
	r.rest = rest
	return v, nil
}

func (r *reader) value(depth int) (Value, error) {
	if depth > MaxDepth {
		return Value{}, fmt.Errorf("redis: a value is nested more than %d deep", MaxDepth)
	}
	if len(r.rest) == 0 {
		return Value{}, errIncomplete
	}
	switch marker := r.rest[0]; marker {
	case '+', ':', ',', '(', '#':
		return r.line(Scalar)
	case '-':
		return r.line(Error)
	case '_':
		return r.line(Null)
	case '$', '=':
		return r.blob(String)
	case '!':
		return r.blob(Error)
	case '*', '~':
		return r.aggregate(List, 1, depth)
	case '%':
		return r.aggregate(List, 2, depth)
	case '>':
		return r.aggregate(Push, 1, depth)
	case '|': // attributes only describe the value that follows
		if _, err := r.aggregate(List, 2, depth); err != nil {
			return Value{}, err
		}
		return r.value(depth + 1)
	default:
		return Value{}, fmt.Errorf("redis: no value begins with %q", marker)
	}
}

func (r *reader) line(kind Kind) (Value, error) {
	text, rest, isWhole := bytes.Cut(r.rest[1:], []byte("\r\n"))
	if !isWhole {
		return Value{}, errIncomplete
	}
	r.rest = rest
	return Value{Kind: kind, Text: string(text)}, nil
}

// length returns -1 for the null of RESP2.
func (r *reader) length() (int, error) {
	line, err := r.line(Scalar)
	if err != nil {
		return 0, err
	}
	n, err := strconv.Atoi(line.Text)
	switch {
	case err != nil || n < -1:
		return 0, errors.New("redis: a value has no valid length")
	case n > MaxFrameBytes:
		return 0, errTooLarge
	}
	return n, nil
}

func (r *reader) blob(kind Kind) (Value, error) {
	n, err := r.length()
	switch {
	case err != nil || n < 0:
		return Value{}, err
	case len(r.rest) < n+2:
		return Value{}, errIncomplete
	case string(r.rest[n:n+2]) != "\r\n":
		return Value{}, errors.New("redis: a string is longer than it says")
	}
	v := Value{Kind: kind, Text: string(r.rest[:n])}
	r.rest = r.rest[n+2:]
	return v, nil
}

func (r *reader) aggregate(kind Kind, itemsPerEntry, depth int) (Value, error) {
	n, err := r.length()
	if err != nil || n < 0 {
		return Value{}, err
	}
	v := Value{Kind: kind}
	for range n * itemsPerEntry {
		item, err := r.value(depth + 1)
		if err != nil {
			return Value{}, err
		}
		v.Items = append(v.Items, item)
	}
	return v, nil
}
