package route

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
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

// StoredTypeOf returns the type of the event or the job that a row holds, or "".
func StoredTypeOf(row outboxrow.Change) string {
	ofColumn := ""
	for _, c := range row.Row {
		isOfEvent := typeColumnPattern.MatchName(c.Name) && !strings.Contains(strings.ToLower(c.Name), "aggregate")
		if isOfEvent && typeValuePattern.MatchString(c.Value) {
			ofColumn = cmp.Or(ofColumn, withoutIDs(c.Value))
		}
	}
	return cmp.Or(typeIn(eventOfRow(row).fields), ofColumn)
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
