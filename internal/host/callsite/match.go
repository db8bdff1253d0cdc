package callsite

import (
	"bytes"
	"slices"
)

// TailBytes is the length of [Arrival.Tail]. It is short, because a client may write a long frame in pieces.
const TailBytes = 16

// Arrival is a message of an instance that has reached a proxy.
type Arrival struct {
	// Kind is the kind of call that makes such a message. It is [Write] if there is none.
	Kind Kind
	Port int
	// Tail holds the message's last bytes. A hook that sits below the client's TLS sees EncryptedTail instead.
	Tail, EncryptedTail []byte
	At                  Position
}

// Recording is what one instance has sent, as its runtime and the proxies saw it. Both lists are in the order of time.
type Recording struct {
	Entries  []Entry
	Arrivals []Arrival
}

// Lines returns the project's lines that made a message, or nil if they are not certain.
func (r Recording) Lines(p *Project, a Arrival) []Line {
	write := r.writeOf(a)
	switch {
	case a.Kind == Query && write == nil:
		return p.commonLines(r.queriesDuring(a))
	case a.Kind == Query:
		return p.Lines(write.Stack)
	case a.Kind != Write && slices.ContainsFunc(r.Entries, func(e Entry) bool { return e.Kind == a.Kind }):
		return p.commonLines(r.callsOnTheirWay(a))
	case write == nil || r.isShared(write, a):
		return nil
	}
	return p.Lines(write.Stack)
}

// writeOf returns the latest write of the message's bytes to its socket, or else that of its last piece. An HTTP client may write
// a short body by itself.
func (r Recording) writeOf(a Arrival) *Entry {
	for _, matches := range []func(Entry, Arrival) bool{Entry.carries, Entry.ends} {
		for i, e := range slices.Backward(r.Entries) {
			if e.At < a.At && matches(e, a) {
				return &r.Entries[i]
			}
		}
	}
	return nil
}

func (e Entry) ends(a Arrival) bool {
	return e.Port == a.Port && len(e.Data) > 0 && bytes.HasSuffix(a.Tail, e.Data)
}

func (e Entry) carries(a Arrival) bool {
	has := func(tail []byte) bool { return len(tail) > 0 && bytes.Contains(e.Data, tail) }
	return e.Port == a.Port && (has(a.Tail) || has(a.EncryptedTail))
}

// isShared reports whether the write's stack has sent another message too. The code that flushes a buffer, or that wakes a
// library's writer, need not be the code that made each message.
func (r Recording) isShared(write *Entry, a Arrival) bool {
	for _, other := range r.Arrivals {
		if other.Port != a.Port || other.At == a.At {
			continue
		}
		if w := r.writeOf(other); w != nil && w.hasOriginOf(write) {
			return true
		}
	}
	return false
}

func (e *Entry) hasOriginOf(other *Entry) bool {
	return e == other || e.Origin != "" && e.Origin == other.Origin
}

func (r Recording) queriesDuring(a Arrival) (queries []Entry) {
	for _, e := range r.Entries {
		if e.Kind == Query && e.Began <= a.At && a.At < e.At {
			queries = append(queries, e)
		}
	}
	return queries
}

// callsOnTheirWay returns the calls since the last moment at which each call had its message. It returns nil if a message
// came without a call, because the program then also sends in a way that the hook does not see.
func (r Recording) callsOnTheirWay(a Arrival) (candidates []Entry) {
	calls := slices.DeleteFunc(slices.Clone(r.Entries), func(e Entry) bool { return e.Kind != a.Kind })
	called, arrived, done := 0, 0, 0
	for _, other := range r.Arrivals {
		if other.Kind != a.Kind {
			continue
		}
		for called < len(calls) && calls[called].At < other.At {
			called++
		}
		if arrived++; arrived > called {
			return nil
		}
		if other.At == a.At {
			candidates = calls[done:called]
		}
		if arrived == called {
			done = called
		}
	}
	return candidates
}

// commonLines returns the innermost lines on which all entries agree.
func (p *Project) commonLines(entries []Entry) (common []Line) {
	for i, e := range entries {
		lines := p.Lines(e.Stack)
		if i == 0 {
			common = lines
		}
		for len(common) > len(lines) || !slices.Equal(common, lines[:len(common)]) {
			common = common[:len(common)-1]
		}
	}
	return common
}
