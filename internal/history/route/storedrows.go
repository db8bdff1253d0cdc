package route

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file says what a row is likely to be, before any message has shown it.

// TableRole says how likely the rows of a table are to wait for a relay.
type TableRole uint8

// These roles are in the order of that likelihood.
const (
	OrdinaryTable TableRole = iota
	// PossibleOutbox has the name of a queue, or else is polled.
	PossibleOutbox
	// Outbox has that name, or has the name of a queue and is polled.
	Outbox
)

// RoleOfTable takes any row of the table. The argument isPolled says whether the idle service reads it.
func RoleOfTable(row outboxrow.Change, isPolled bool) TableRole {
	switch {
	case isNamedAsOutbox(row), mayHoldOutputs(row) && isPolled:
		return Outbox
	case mayHoldOutputs(row), isPolled:
		return PossibleOutbox
	}
	return OrdinaryTable
}

// handlerColumnPattern matches the column by which a job queue chooses the code for a job.
var handlerColumnPattern = lazyregexp.New(`(?i)^(name|queue|worker|handler|class)(_?name)?$`)

// StoredTypeOf returns the type of the event or the job that a row holds, or "".
func StoredTypeOf(row outboxrow.Change) string {
	ofColumn, ofQueue := "", ""
	for _, c := range row.Row {
		isOfEvent := typeColumnPattern.MatchName(c.Name) && !strings.Contains(strings.ToLower(c.Name), "aggregate")
		if isOfEvent && typeValuePattern.MatchString(c.Value) {
			ofColumn = cmp.Or(ofColumn, withoutIDs(c.Value))
		}
		if handlerColumnPattern.MatchName(c.Name) && typeValuePattern.MatchString(c.Value) && c.Value != "default" {
			ofQueue = cmp.Or(ofQueue, withoutIDs(c.Value))
		}
	}
	return cmp.Or(typeIn(eventOfRow(row).fields), ofColumn, ofQueue)
}

// KindOfRow returns the same text for two rows that have been changed alike.
func KindOfRow(row outboxrow.Change) string {
	return strings.TrimSpace(changeOf(row).String() + " " + statesOf(row))
}

// UntouchedOutboxes returns the tables with that name to which rows were added, and in which none was changed.
func (a Activity) UntouchedOutboxes() (tables []string) {
	isTouched := map[string]bool{}
	for _, c := range a.Commits {
		for _, row := range lists.Keep(c.Changes, isNamedAsOutbox) {
			tables, isTouched[row.Table] = lists.AppendNew(tables, row.Table), isTouched[row.Table] || row.Kind != outboxrow.Insert
		}
	}
	return lists.Keep(tables, func(table string) bool { return !isTouched[table] })
}

// HasRelayedFirstCommit reports whether a worker has marked a new row of the lesson's first commit, or has sent its key.
func (l Lesson) HasRelayedFirstCommit() bool {
	writes, events := writesOf(l), eventsIn(l.Sent...)
	return slices.ContainsFunc(writes, func(w write) bool {
		isSent := slices.ContainsFunc(events, func(e event) bool { return e.hasPrimaryKeyOf(w.Change) && e.surelyNames(w) })
		isRelayed := w.isTakenUp || isSent
		return w.commit == writes[0].commit && w.Adds() && isRelayed
	})
}

// TypeOf returns the type of a message's first event, or "" if a library only talks to itself.
func TypeOf(m manifest.Message) string {
	if events := eventsIn(Message{Message: m}); len(events) > 0 {
		return events[0].eventType
	}
	return ""
}

// ShapeOf returns what a handler may branch on: the words in a row's own columns, and the names of all fields with a mark on each
// that is empty or zero.
func ShapeOf(row outboxrow.Change) (words, fields []string, emptyCount int) {
	for _, c := range row.Row {
		if typeValuePattern.MatchString(c.Value) && !looksLikeID(c.Value) && !hasGeneratedPart(c.Value) {
			words = append(words, c.Value)
		}
	}
	for _, f := range eventOfRow(row).fields {
		isEmpty := strings.Trim(f.Value, "0.") == "" || f.Value == "false"
		if isEmpty {
			emptyCount++
		}
		fields = lists.AppendNew(fields, fmt.Sprint(f.Name, isEmpty))
	}
	return words, fields, emptyCount
}
