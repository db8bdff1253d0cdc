package route

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file finds the rows in which the events of a lesson have waited.

// outboxRowsOf returns the row of each event, or nil for one that has none.
func (d *decider) outboxRowsOf(events []event, call Call) []*write {
	rows, bestFit, bestRelayedFit := make([]*write, len(events)), map[int]int{}, map[int]int{}
	for i, e := range events {
		if rows[i] = d.outboxRowOf(e); rows[i] == nil {
			continue
		}
		position, fit := rows[i].position, e.fitWith(*rows[i])
		if bestFit[position] = max(bestFit[position], fit); !e.isSentBy(call) {
			bestRelayedFit[position] = max(bestRelayedFit[position], fit)
		}
	}
	for i, e := range events { // a request may send one event itself, and leave another to the relay
		row := rows[i]
		if row == nil || !e.isSentBy(call) {
			continue
		}
		// A relay inside the app may be done before the answer, so the event that fits better may be from the time of the call too.
		if fit := e.fitWith(*row); fit < bestRelayedFit[row.position] || fit < bestFit[row.position] && d.isAboutLaterCommit(e, *row) {
			rows[i] = nil
		}
	}
	return rows
}

// isAboutLaterCommit reports whether the event, if the request has sent it itself, is due only after the commit of the row.
func (d *decider) isAboutLaterCommit(e event, row write) bool {
	due, _, isFound := d.decideByTime(e, true)
	return isFound && due.commit > row.commit
}

// fitWith grows with the values that the event shares with a row. A small number counts only in a field of the same name.
func (e event) fitWith(w write) int {
	same := lists.Keep(w.stored.fields, func(stored fieldrule.Field) bool {
		return slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool { return f.Name == stored.Name && f.Value == stored.Value })
	})
	return 2*len(same) + e.countShared(w.Change)
}

func (d *decider) outboxRowOf(e event) *write {
	rows := lists.Keep(d.writes, func(w write) bool { return w.Adds() && w.at <= e.At && d.mayHaveHeld(w, e) })
	if len(rows) == 0 {
		return nil
	}
	fit := map[int]int{}
	for _, w := range rows {
		fit[w.position] = e.fitWith(w)
	}
	best := slices.MinFunc(rows, func(a, b write) int {
		return cmp.Or(
			lists.TrueFirst(isNamedAsOutbox(a.Change), isNamedAsOutbox(b.Change)), fit[b.position]-fit[a.position],
			lists.TrueFirst(!d.isTaken[a.position], !d.isTaken[b.position]), b.position-a.position)
	})
	d.isTaken[best.position], d.outbox = true, lists.AppendNew(d.outbox, best.Table)
	return &best
}

// mayHaveHeld needs the table's name only if the event's sender was not seen to mark or delete the row.
func (d *decider) mayHaveHeld(row write, e event) bool {
	if isNamedAsOutbox(row.Change) || row.isTakenUp && mayHoldOutputs(row.Change) {
		return true
	}
	isMarkedBySender := row.isTakenUp && row.lastWriter == e.Program
	return isMarkedBySender && (d.isStoredMessage(row, e) || d.isBesideSubject(row, e))
}

// isBesideSubject reports whether the event is about another row of the row's transaction.
func (d *decider) isBesideSubject(row write, e event) bool {
	return slices.ContainsFunc(d.writes, func(w write) bool {
		isBeside := w.commit == row.commit && !w.isTakenUp
		isNamed := e.hasPrimaryKeyOf(w.Change) && (!w.Adds() || e.surelyNames(w)) // a lesson gives a new row a long number
		return isBeside && isNamed && !w.isBookkeepingFor(e)
	})
}

// eventNamePattern matches order.placed and OrderPlaced, and not the type of a business row, such as AdminUser or fixed.
var eventNamePattern = lazyregexp.New(`^[A-Za-z_-]+(\.[\w-]+)+$|^[\w-]+[A-Z_-][A-Za-z]+(ed|ED)$|^\w+(Event|Job|Paid|_paid)$`)

// letterTablePattern matches a queue whose rows have a recipient and a text in place of a payload.
var letterTablePattern = lazyregexp.New(`(?i)(mails?|notifications?|webhook_?deliver(y|ies))$`)

// isStoredMessage tells an outbox row from a business row with a column sent. The event has its values, and the row has the name
// of an event, or a payload about another write.
func (d *decider) isStoredMessage(row write, e event) bool {
	hasEventName := slices.ContainsFunc(row.stored.fields, func(f fieldrule.Field) bool {
		return (typeColumnPattern.MatchName(f.Name) || e.isCopyOf(row)) && eventNamePattern.MatchString(f.Value)
	})
	if e.fitWith(row) == 0 || e.hasFieldFor(row.Change) && !hasEventName {
		return false
	}
	if letterTablePattern.MatchName(row.Table) && row.lastWriter == e.Program {
		return true
	}
	payload := payloadOf(row.Change)
	return hasEventName || slices.ContainsFunc(d.writes, func(w write) bool { return w.Table != row.Table && payload.surelyNames(w) && e.surelyNames(w) })
}

// isCopyOf reports whether the row has held all that the event's body says, apart from times.
func (e event) isCopyOf(row write) bool {
	isStored := func(f fieldrule.Field) bool {
		return row.stored.has(f.Value) || slices.ContainsFunc(keysOf(row.Change), func(key string) bool { return strings.Contains(key, f.Value) })
	}
	body := lists.Keep(e.fields, func(f fieldrule.Field) bool {
		return strings.HasPrefix(f.Rule, "body:") && !timePattern.MatchString(f.Value)
	})
	return len(body) > 0 && len(lists.Keep(body, isStored)) == len(body)
}

// outboxTables has the tables that were seen to work as an outbox, whatever their names.
type outboxTables map[string]bool

// findOutboxTables returns those in which each new row was changed later, and one has had the type of a message that then went out.
func (a Activity) findOutboxTables() outboxTables {
	lastSentAt, found, tableByUntouchedRow := map[string]time.Duration{}, outboxTables{}, map[string]string{}
	for _, e := range lists.Keep(eventsIn(a.Sent...), func(e event) bool { return !e.isMail() }) {
		eventType, _, _ := strings.Cut(e.eventType, manifest.OwedTo)
		lastSentAt[eventType] = e.At
	}
	for _, c := range a.Commits {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !isNamedAsOutbox(row) }) {
			if delete(tableByUntouchedRow, row.Identity()); row.Adds() && row.Identity() != "" {
				tableByUntouchedRow[row.Identity()] = row.Table
				found[row.Table] = found[row.Table] || slices.ContainsFunc(valuesOf(row), func(value string) bool { return lastSentAt[value] > c.At })
			}
		}
	}
	for _, table := range tableByUntouchedRow {
		delete(found, table)
	}
	return found
}

func (t outboxTables) mayHoldOutputs(row outboxrow.Change) bool {
	return t[row.Table] || mayHoldOutputs(row)
}

func (t outboxTables) isStoredOutput(row outboxrow.Change) bool {
	return row.Adds() && t.mayHoldOutputs(row)
}
