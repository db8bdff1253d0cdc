package ledger

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// minIDLength is the length from which a value is not equal to another by chance.
const minIDLength = 16

var (
	// longWordPattern matches the words of a message that may be generated ids, in any format of the message.
	longWordPattern = lazyregexp.New(`[0-9A-Za-z][0-9A-Za-z_-]{15,}`)
	// timePattern matches a word that is a time, or that may be one.
	timePattern = lazyregexp.New(`^(\d+$|\d{4}-\d\d-\d\d)`)
	// tracingColumnPattern matches a column whose id is meant to be new in each attempt.
	tracingColumnPattern = lazyregexp.New(`(?i)trace|span|correlation|causation`)
)

// findUnequalCopies returns the events whose id only names their order, and whose messages differ. The manifest's id
// then hides whether the publisher has kept the event's own id. The transactions are those of commits, with their values.
func findUnequalCopies(events []storedEvent, orderTable string, commits []history.Commit, transactions [][]outboxrow.Change) (list []history.UnequalCopies) {
	type identity struct{ order, eventID string }
	copiesByEvent := map[identity][]storedEvent{}
	var duplicated []identity
	for _, e := range events {
		id := identity{e.token, e.EventID}
		if copiesByEvent[id] = append(copiesByEvent[id], e); len(copiesByEvent[id]) == 2 {
			duplicated = append(duplicated, id)
		}
	}
	duplicated = slices.DeleteFunc(duplicated, func(id identity) bool {
		copies := copiesByEvent[id]
		return !slices.ContainsFunc(copies, copies[0].differsFrom)
	})
	if len(duplicated) == 0 { // the usual case, in which no row has to be parsed
		return nil
	}
	stored := indexStoredValues(orderTable, commits, transactions)
	for _, id := range duplicated {
		copies := copiesByEvent[id]
		if id.eventID == id.order || id.eventID == copies[0].Order || stored.orderByKey[id.eventID] == id.order {
			list = append(list, history.UnequalCopies{Order: id.order, EventID: id.eventID, StoredIDs: stored.idsOfSingleCopies(copies)})
		}
	}
	return list
}

func (e storedEvent) differsFrom(other storedEvent) bool {
	return !bytes.Equal(e.body, other.body) || e.Key != other.Key || !maps.EqualFunc(e.header, other.header, slices.Equal)
}

// possibleIDs returns the words of the message that may be ids, except the id that the broker gave it.
func (e storedEvent) possibleIDs() []string {
	parts := slices.Concat(slices.Collect(maps.Values(e.header))...)
	words := longWordPattern.FindAllString(strings.Join(append(parts, e.Key, string(e.body)), "\n"), -1)
	words = slices.DeleteFunc(words, func(word string) bool { return word == e.Stored || timePattern.MatchString(word) })
	for i, word := range words {
		words[i] = normalizeID(word)
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// normalizeID undoes the spelling that a column of the type uuid gives to a value.
func normalizeID(id string) string { return strings.ToLower(strings.ReplaceAll(id, "-", "")) }

// storedValues holds the long values of the rows that a trial has added.
type storedValues struct {
	placesByID map[string][]history.StoredID
	// orderByKey maps the first column of an order's row to the order.
	orderByKey map[string]string
}

func indexStoredValues(orderTable string, commits []history.Commit, transactions [][]outboxrow.Change) storedValues {
	const maxIDLength = 100
	s := storedValues{map[string][]history.StoredID{}, map[string]string{}}
	for i, changes := range transactions {
		for _, change := range changes {
			if !change.Adds() {
				continue
			}
			for n, c := range change.ParseRow() {
				switch {
				case len(c.Value) < minIDLength || len(c.Value) > maxIDLength || tracingColumnPattern.MatchString(c.Name):
				case n == 0 && change.Table == orderTable && len(change.Orders) == 1:
					s.orderByKey[c.Value] = change.Orders[0]
				default:
					id := normalizeID(c.Value)
					s.placesByID[id] = append(s.placesByID[id], history.StoredID{Value: strings.Clone(c.Value), Column: change.Table + "." + c.Name, Commit: commits[i].Position})
				}
			}
		}
	}
	return s
}

// idsOfSingleCopies returns where the ids were stored that only one of the copies has. It returns nothing if the
// messages differ in more than ids and times, because they may then be different events.
func (s storedValues) idsOfSingleCopies(copies []storedEvent) (list []history.StoredID) {
	var ids []string
	copiesByID := map[string]int{}
	for _, e := range copies {
		if e.Content == "" || e.Content != copies[0].Content {
			return nil
		}
		for _, id := range e.possibleIDs() {
			ids = append(ids, id)
			copiesByID[id]++
		}
	}
	for _, id := range ids {
		if copiesByID[id] == 1 {
			list = append(list, s.placesByID[id]...)
		}
	}
	return list
}
