package route

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file finds the rows that an event is about. Small ids are often equal by chance, so the names of the fields count too.

var (
	amountNamePattern = lazyregexp.New(`(?i)quantity|qty|(^|_)count$|amount|total|price|version|priority|attempt|retries`)
	keySuffixPattern  = lazyregexp.New(`(?i)[-_]?(uuid|id|pk)$`)
	// bookkeepingNamePattern matches the tables in which a service notes its requests, whatever they do.
	bookkeepingNamePattern = lazyregexp.New(`(?i)audit_?(logs?|trail|events|entries)?$|rate_?limit|throttl|cache(_?(entries|locks|table))?$`)
	sendingNamePattern     = lazyregexp.New(`(?i)(^|_)sent|publi[sc]|dispatch|receipt`)
)

// namesTable reports whether a field such as order_id is named after a table such as shop_orders.
func namesTable(f fieldrule.Field, table string) bool {
	plain := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	noun := plain(keySuffixPattern.ReplaceAllString(f.Name, ""))
	return noun != "" && slices.ContainsFunc([]string{noun, noun + "s", noun + "es", strings.TrimSuffix(noun, "y") + "ies"}, func(form string) bool {
		return strings.HasSuffix(plain(table), form)
	})
}

// hasKey is [event.has], but passes over a small number in a field that means something else.
func (e event) hasKey(row outboxrow.Change, key string) bool {
	if len(key) >= minNameLength {
		return e.has(key)
	}
	return slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool {
		isOtherColumn := slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool {
			isReference := c.Value == key && referenceColumnPattern.MatchName(c.Name)
			return c.Name == f.Name && !isKeyColumn(row, c) && !isReference
		})
		return f.Value == key && !isOtherColumn && !amountNamePattern.MatchName(f.Name)
	})
}

// hasFieldFor reports whether a field that is named after the row's table has its key.
func (e event) hasFieldFor(row outboxrow.Change) bool {
	keys := keysOf(row)
	return slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool { return slices.Contains(keys, f.Value) && namesTable(f, row.Table) })
}

// surelyNames reports whether the event has a key of the row, and not by chance.
func (e event) surelyNames(w write) bool {
	return e.hasFieldFor(w.Change) || slices.ContainsFunc(keysOf(w.Change), func(key string) bool { return len(key) >= minNameLength && e.has(key) })
}

// hasNewSerialOf reports whether the event has the number that the database has given the row, so that the insert came first.
// A row that extends an earlier one has that one's number.
func (e event) hasNewSerialOf(w write, all []write) bool {
	isEarlier := func(number string) bool {
		return slices.ContainsFunc(all, func(other write) bool {
			return other.commit < w.commit && slices.Contains(valuesOf(other.Change), number)
		})
	}
	return slices.ContainsFunc(w.Row, func(c outboxrow.Column) bool {
		isSerial := slices.Equal(w.Definition.Key, []string{c.Name}) && len(c.Value) >= minNameLength && isNumber(c.Value)
		return isSerial && e.has(c.Value) && !isEarlier(c.Value)
	})
}

// isBookkeepingFor is true for an audit row, a rate limit or an entry of a cache, unless the event announces that very row.
func (w write) isBookkeepingFor(e event) bool {
	if !bookkeepingNamePattern.MatchName(w.Table) {
		return false
	}
	isAnnounced := w.Adds() && e.hasPrimaryKeyOf(w.Change) && e.surelyNames(w)
	return !isAnnounced
}

// awaitsSubject reports whether a new row has in common with the event only a row that a later commit adds. So it is a note about that
// row, and justifies nothing.
func (d *decider) awaitsSubject(w write, e event) bool {
	later := lists.Keep(d.writes[w.position+1:], func(s write) bool {
		key := keyColumnOf(s.Change).Value
		isNamedByBoth := len(key) >= minNameLength && e.has(key) && w.stored.has(key)
		isAddedLater := s.commit > w.commit && s.Adds()
		return isAddedLater && isNamedByBoth && !s.mayRecordSending()
	})
	return w.Adds() && len(later) > 0 && !e.hasNewsOf(w, later)
}

// mayRecordSending reports whether the row may follow its message by design.
func (w write) mayRecordSending() bool {
	return mayHoldOutputs(w.Change) || auditNamePattern.MatchName(w.Table) || sendingNamePattern.MatchName(w.Table)
}

// mayFollowEvent is true of a later update of which the event says nothing, if the request has already added a row that refers to the
// same one. The event may be about that new row, as a mail with a code is, while the update only moves a flow on.
func (w write) mayFollowEvent(e event, writes []write, releasedAt time.Duration) bool {
	isInType := func(c outboxrow.Column) bool {
		return c.Value != "" && strings.Contains(strings.ToLower(e.eventType), strings.ToLower(c.Value))
	}
	isLaterUpdate := w.Kind == outboxrow.Update && w.at > releasedAt && w.isOldVersionKnown
	if !isLaterUpdate || e.hasValueOf(w.changed) || slices.ContainsFunc(w.changed, isInType) {
		return false
	}
	return slices.ContainsFunc(writes, func(earlier write) bool {
		isNewRow := earlier.Adds() && earlier.at <= releasedAt
		return isNewRow && !earlier.mayRecordSending() && slices.Contains(valuesOf(earlier.Change), keyColumnOf(w.Change).Value)
	})
}

// fromSubject leaves out the writes that precede the row which the event is about. The request has sent the event, or has committed
// its outbox row, at that time.
func fromSubject(writes []write, e event, releasedAt time.Duration) []write {
	named := lists.Keep(writes, func(w write) bool {
		return e.surelyNames(w) && !w.mayRecordSending() && !w.mayFollowEvent(e, writes, releasedAt)
	})
	if len(named) == 0 {
		return writes
	}
	// Whatever else an event names, it is wrong without the new row that it announces.
	isAnnounced := func(w write) bool { return e.hasFieldFor(w.Change) || e.hasNewSerialOf(w, writes) }
	if announced := lists.Keep(named, func(w write) bool { return w.at > releasedAt && w.Adds() && isAnnounced(w) }); len(announced) > 0 {
		return announced
	}
	subject, values := named[0], valuesOf(named[0].Change)
	return lists.Keep(writes, func(w write) bool {
		addsValue := slices.ContainsFunc(valuesOf(w.Change), func(value string) bool { return e.has(value) && !slices.Contains(values, value) })
		return w.commit >= subject.commit || addsValue || e.surelyNames(w)
	})
}

// earlierSubjects returns the writes that the event reports, if they commit before its outbox row, and it says nothing about those that
// commit with that row. These are then a by-product, such as an entry in a search index.
func (d *decider) earlierSubjects(e event, row write, together []write) []write {
	earlier := d.candidatesBefore(row, e)
	if len(d.stated) > 0 || slices.ContainsFunc(together, func(w write) bool { return e.hasNewsOf(w, earlier) || payloadOf(row.Change).hasNewsOf(w, earlier) }) {
		return nil
	}
	isShared := func(w write) bool { return e.countShared(w.Change) > 0 } // the later rows may be the request's real work
	if w, isFound := d.askRetries(e, row, lists.Keep(earlier, isShared)); isFound {
		return []write{w}
	}
	return lists.Keep(earlier, func(w write) bool { return e.reports(w) && !d.precedesCall(w, row) && !d.isPreparation(w, row) })
}

// reports needs the row's key, and of an update one of its new values too.
func (e event) reports(w write) bool {
	isAbout := e.hasPrimaryKeyOf(w.Change) && e.surelyNames(w) && !w.mayRecordSending()
	return isAbout && (w.Kind != outboxrow.Update || e.hasValueOf(w.changed))
}

// hasNewsOf reports whether the event has the row's own key, or one of its values that no earlier write has.
func (e event) hasNewsOf(w write, earlier []write) bool {
	return e.hasPrimaryKeyOf(w.Change) || slices.ContainsFunc(w.Row, func(c outboxrow.Column) bool {
		isInEvent := slices.ContainsFunc(e.fields, func(f fieldrule.Field) bool {
			return f.Value == c.Value && (len(c.Value) >= minNameLength || f.Name == c.Name)
		})
		mayBeNews := isInEvent && !c.IsNull && !isTime(c)
		return mayBeNews && !slices.ContainsFunc(earlier, func(old write) bool { return old.hasValueOf(c) })
	})
}

// hasValueOf takes a short value only in a key, or in a column of the same name.
func (w write) hasValueOf(c outboxrow.Column) bool {
	return slices.ContainsFunc(w.Row, func(own outboxrow.Column) bool {
		isNoChance := len(c.Value) >= minNameLength || own.Name == c.Name || isKeyColumn(w.Change, own)
		return isNoChance && strings.EqualFold(own.Value, c.Value)
	})
}
