package outboxrow

import (
	"encoding/hex"
	"maps"
	"slices"
	"strings"
)

// Event is an event in the broker's log, and what the trial knows about its rows.
type Event struct {
	// Body is the body of the whole message, which may hold other events too.
	Body string
	// EncodedBody is the body as it was published, if Body was decoded from it.
	EncodedBody []byte
	// HasSchema means that the publisher had to convert the values to the types of a schema, such as a text to an enum.
	HasSchema bool
	ID        string
	// OrderNames are the values by which a row or the event may name the order. None of them is empty.
	OrderNames []string
	// IsFromRows means that the event must have been made from one of the rows, even if none of them has its id.
	IsFromRows bool
	// HasTimeMoved means that the harness has changed the times in the rows since they were written.
	HasTimeMoved bool
}

// Compare compares an event with all versions of its order's outbox rows. It returns the first value that differs, or nil.
// The caller fills in the order, the event's id and the table. The result hasCommonKey is false if there was nothing to
// compare.
//
// A value of the event differs only if no row has it under its key, and the event lacks a value that a row has there. So
// an envelope may reuse a key of the data that it wraps.
func Compare(rows []Row, e Event) (mismatch *Mismatch, hasCommonKey bool) {
	if slices.ContainsFunc(rows, func(r Row) bool { return r.holdsVerbatim(e.Body) || r.holdsVerbatim(string(e.EncodedBody)) }) {
		return nil, true
	}
	if own := slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return !r.holdsID(e) }); len(own) > 0 {
		rows, e.IsFromRows = own, true
	}
	inRows, inEvent := valuesByPath{}, valuesByPath{}
	inEvent.addDocument(parseDocument(e.Body), true, e.OrderNames)
	for _, row := range rows {
		inRows.addDocument(row.asDocument(), true, e.OrderNames)
	}
	for _, path := range slices.Sorted(maps.Keys(inEvent)) {
		hasCommonKey = hasCommonKey || len(inRows[path]) > 0
		if mismatch = e.findMismatch(inRows[path], inEvent[path]); mismatch != nil {
			break
		}
	}
	return mismatch, hasCommonKey
}

// holdsVerbatim is the usual case, in which nothing has to be parsed.
func (r Row) holdsVerbatim(body string) bool {
	return body != "" && slices.ContainsFunc(r, func(c Column) bool {
		return c.Value == body || c.Type == "bytea" && len(c.Value) == len(`\x`)+2*len(body) && c.Value[len(`\x`):] == hex.EncodeToString([]byte(body))
	})
}

// holdsID reports whether the row has the event's id. A short id may be any other number of the row, and an id that is
// the order's name is in all rows of the order.
func (r Row) holdsID(e Event) bool {
	const minLength = 16
	return len(e.ID) >= minLength && !slices.Contains(e.OrderNames, e.ID) && slices.ContainsFunc(r, func(c Column) bool { return strings.Contains(c.Value, e.ID) })
}

// findMismatch compares the values that the rows and the event have under one path.
func (e Event) findMismatch(inRows, inEvent []value) (found *Mismatch) {
	inRows, inEvent = withoutTextsOf(inRows, inEvent), withoutTextsOf(inEvent, inRows)
	const maxValues = 100 // the rest takes time in proportion to the square
	if len(inRows) > maxValues || len(inEvent) > maxValues {
		return nil
	}
	isSame := func(inRow, inEvent value) bool { return relate(inRow, inEvent).isSame }
	for _, b := range inEvent {
		if slices.Contains(e.OrderNames, b.text) || slices.ContainsFunc(inRows, func(a value) bool { return isSame(a, b) }) {
			continue
		}
		for _, a := range inRows {
			r := relate(a, b)
			if !e.counts(r, a) || slices.ContainsFunc(inEvent, func(other value) bool { return isSame(a, other) }) {
				continue
			}
			if found == nil || r.isTelling { // in an array, a telling pair is the one that belongs together
				found = describeMismatch(a, b, r.how)
			}
		}
	}
	return found
}

// withoutTextsOf returns the values that the others do not have with the same spelling, each once.
func withoutTextsOf(values, others []value) (rest []value) {
	isKnown := make(map[string]bool, len(others))
	for _, v := range others {
		isKnown[v.text] = true
	}
	for _, v := range values {
		if !isKnown[v.text] {
			rest, isKnown[v.text] = append(rest, v), true
		}
	}
	return rest
}

// counts reports whether the relation shows that the row's value has changed on its way.
func (e Event) counts(r relation, inRow value) bool {
	if r.how == "" || e.HasTimeMoved && mayHaveMoved(inRow) {
		return false
	}
	return r.isTelling || e.IsFromRows && !e.HasSchema && !mayDescribeTransport(inRow.key)
}

func mayHaveMoved(v value) bool {
	v.key = "time" // the harness goes by the size of a number, whatever its column is called
	_, isTime := v.asTime()
	return isTime
}

func describeMismatch(inRow, inEvent value, how Alteration) *Mismatch {
	same := 0
	for same < min(len(inRow.text), len(inEvent.text)) && inRow.text[same] == inEvent.text[same] {
		same++
	}
	show := func(v value) string {
		if v.isNull {
			return "null"
		}
		return excerpt(v.text, same)
	}
	return &Mismatch{Key: excerpt(inRow.path, 0), InRow: show(inRow), InEvent: show(inEvent), How: how}
}

// excerpt returns a copy of the text around a position, on one line.
func excerpt(text string, position int) string {
	const margin = 40
	from := max(0, position-margin)
	to := min(len(text), from+2*margin)
	part := strings.Join(strings.Fields(strings.ToValidUTF8(text[from:to], "")), " ")
	if from > 0 {
		part = "..." + part
	}
	if to < len(text) {
		part += "..."
	}
	if part == "" {
		return `""`
	}
	return strings.Clone(part) // the history must not keep a long text alive
}
