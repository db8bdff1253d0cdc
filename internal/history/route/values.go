package route

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file compares the values of rows and messages.

// minNameLength is the length from which two values are rarely equal by chance.
const minNameLength = 4

var (
	timePattern = lazyregexp.New(`\d{4}-\d\d-\d\d([T ]\d\d:[\d:.,+Z-]*)?|\b\d\d:\d\d:\d\d\b|\b1\d{9}(\d{3}){0,3}(\.\d+)?\b`)
	// idPattern matches a number, a word with more digits than a version has, or an address.
	idPattern        = lazyregexp.New(`^\d+$|\d.*\d.*\d|\d[A-Za-z]+\d|@|%40`)
	generatedPattern = lazyregexp.New(`[\w-]{16,}`)
	statePattern     = lazyregexp.New(`(?i)(status|state)$`)
	wordPattern      = lazyregexp.New(`^([A-Za-z][A-Za-z_.: -]{0,79}|\d)$`)
)

func looksLikeID(text string) bool { return idPattern.MatchString(text) }

func isNumber(text string) bool { return strings.Trim(text, "0123456789") == "" }

func hasGeneratedPart(text string) bool {
	return slices.ContainsFunc(generatedPattern.FindAllString(text, -1), looksLikeID)
}

func digestOf(values []string) string {
	sum := sha256.Sum256([]byte(timePattern.ReplaceAllString(fmt.Sprintf("%q", values), "")))
	return hex.EncodeToString(sum[:5])
}

func isTime(c outboxrow.Column) bool { return strings.Contains(c.Type, "time") || c.Type == "date" }

// valuesOf returns the values that may name a row, also those in its documents.
func valuesOf(row outboxrow.Change) (values []string) {
	for _, c := range row.Row {
		if c.IsNull || isTime(c) {
			continue
		}
		for _, f := range fieldrule.List(manifest.Message{Body: []byte(c.Value)}) {
			values = append(values, f.Value)
		}
	}
	return lists.Keep(values, func(v string) bool { return len(v) >= minNameLength && v != "true" && v != "false" })
}

func isKeyColumn(row outboxrow.Change, c outboxrow.Column) bool {
	return slices.Contains(row.Definition.Key, c.Name) || slices.Contains(row.Definition.Unique, c.Name)
}

// keysOf returns the values of the columns that are part of a unique index.
func keysOf(row outboxrow.Change) (keys []string) {
	for _, c := range row.Row {
		if c.Value != "" && isKeyColumn(row, c) {
			keys = append(keys, c.Value)
		}
	}
	return keys
}

var referenceColumnPattern = lazyregexp.New(`(?i)^(ref|reference)$`)

// keysAndReferencesOf adds the name that a client has given the row, for which many schemas have no unique index.
func keysAndReferencesOf(row outboxrow.Change) []string {
	names := keysOf(row)
	for _, c := range row.Row {
		if c.Value != "" && referenceColumnPattern.MatchName(c.Name) {
			names = lists.AppendNew(names, c.Value)
		}
	}
	return names
}

// has reports whether a field is the value, or contains a value that is long enough to name something.
func (e event) has(value string) bool {
	return slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool {
		return f.Value == value || len(value) >= minNameLength && strings.Contains(f.Value, value)
	})
}

// countShared returns how many values of the row the event has.
func (e event) countShared(row outboxrow.Change) int {
	return len(lists.Keep(append(keysOf(row), valuesOf(row)...), func(value string) bool { return e.hasKey(row, value) }))
}

// hasKeyOf reports whether the event has a key of the row, or a token that was generated for it.
func (e event) hasKeyOf(row outboxrow.Change) bool {
	return slices.ContainsFunc(append(keysAndReferencesOf(row), lists.Keep(valuesOf(row), hasGeneratedPart)...), func(key string) bool { return e.hasKey(row, key) })
}

func (e event) hasPrimaryKeyOf(row outboxrow.Change) bool {
	return slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool {
		return slices.Equal(row.Definition.Key, []string{c.Name}) && e.hasKey(row, c.Value)
	})
}

// statesOf tells a row that records a success from one that records a failure.
func statesOf(row outboxrow.Change) string {
	var states []string
	for _, c := range row.Row {
		if statePattern.MatchName(c.Name) && wordPattern.MatchString(c.Value) {
			states = append(states, c.Name+"="+c.Value)
		}
	}
	return strings.Join(states, " ")
}

// differsOnlyInTimes compares two versions of a row. A time in place of NULL is a change of state.
func differsOnlyInTimes(before, after outboxrow.Row) bool {
	return slices.EqualFunc(before, after, func(a, b outboxrow.Column) bool { return a == b || isTime(a) && a.IsNull == b.IsNull })
}

var (
	outboxNamePattern = lazyregexp.New(`(?i)outbox|(^|_)(jobs?|queue)$`)
	typeColumnPattern = lazyregexp.New(`(?i)(type|kind|topic|event|task|event_?name|subject|routing_?key)$`)
	queueNamePattern  = lazyregexp.New(`(?i)event|job|task|queue|message|notif|mail|deliver|webhook`)
)

// mayHoldOutputs goes by the table's name. An orders table with a column sent holds outputs too, but its rows exist for their own sake.
func mayHoldOutputs(row outboxrow.Change) bool {
	return isNamedAsOutbox(row) || queueNamePattern.MatchName(row.Table)
}

func isNamedAsOutbox(row outboxrow.Change) bool {
	return row.Kind == outboxrow.Message || outboxNamePattern.MatchName(row.Table)
}

// eventOfRow returns what an outbox row says about other rows.
func eventOfRow(row outboxrow.Change) (e event) {
	for _, c := range row.Row {
		if slices.Contains(row.Definition.Key, c.Name) {
			continue
		}
		for _, f := range fieldrule.List(manifest.Message{Body: []byte(c.Value)}) {
			if f.Value == c.Value {
				f.Name = c.Name
			}
			e.fields = append(e.fields, f)
		}
	}
	return e
}

// payloadOf is [eventOfRow] for the row's documents alone.
func payloadOf(row outboxrow.Change) event {
	row.Row = lists.Keep(row.Row, func(c outboxrow.Column) bool { return outboxrow.Row{c}.HasDocument() })
	return eventOfRow(row)
}
