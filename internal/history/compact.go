package history

import (
	"slices"
)

// maxWholeEntries is the size up to which a reading is always recorded whole, so that a person can read it.
const maxWholeEntries = 100

// Compactor turns the readings of large ledgers into [Ledger.Partial] ones. Without it, a trial that reads the ledgers
// after each order would have a history that grows with the square of the orders. [MergeReadings] undoes
// that. The zero value is ready to use.
type Compactor struct {
	previousByName map[string]Ledger
	// previousCounts sums up the effects of the previous applied reading. It is nil if that reading was small.
	previousCounts map[EffectKey]int
}

// Compact returns the reading as it should be recorded. The caller must pass every reading of a history, whole and in
// order, and must not change a reading's entries until it has passed the next reading of that ledger.
func (c *Compactor) Compact(reading Ledger) Ledger {
	if !reading.CanBePartial() {
		return reading
	}
	if c.previousByName == nil {
		c.previousByName = map[string]Ledger{}
	}
	previous, wasRead := c.previousByName[reading.Name]
	c.previousByName[reading.Name] = reading
	if len(reading.Committed)+len(reading.Log)+len(reading.Applied) <= maxWholeEntries {
		if reading.Name == LedgerApplied {
			c.previousCounts = nil
		}
		return reading
	}
	partial := reading
	switch BaseNameOf(&reading) {
	case LedgerCommitted:
		partial.Committed, partial.Partial = addedRows(previous.Committed, reading.Committed)
	case LedgerLog:
		partial.Log, partial.Partial = addedAtEnd(previous.Log, reading.Log)
	case LedgerApplied:
		partial.Applied, partial.Partial = c.changedEffects(reading.Applied)
	}
	if !wasRead || !partial.Partial {
		return reading
	}
	return partial
}

// addedAtEnd returns what follows the old entries in the new list, and whether the new list begins with them.
func addedAtEnd[T comparable](before, now []T) (added []T, onlyGrew bool) {
	if len(now) < len(before) || !slices.Equal(before, now[:len(before)]) {
		return nil, false
	}
	return slices.Clone(now[len(before):]), true // a copy, so that the history does not keep the whole list alive
}

// addedRows returns the rows that are new, and whether all the old rows are still there. A query may return its rows
// in any order.
func addedRows(before, now []Row) (added []Row, onlyGrew bool) {
	if added, onlyGrew = addedAtEnd(before, now); onlyGrew {
		return added, true
	}
	unmatched := make(map[Row]int, len(before))
	for _, row := range before {
		unmatched[row]++
	}
	for _, row := range now {
		if unmatched[row]--; unmatched[row] < 0 {
			added = append(added, row)
		}
	}
	return added, len(now)-len(added) == len(before)
}

// changedEffects returns the effects whose counts are new or different, and whether all the old effects are still there.
func (c *Compactor) changedEffects(now []Effect) (changed []Effect, onlyGrew bool) {
	before, counts := c.previousCounts, make(map[EffectKey]int, len(now))
	for _, e := range now {
		counts[KeyOf(e)] += e.Count
	}
	c.previousCounts = counts
	if before == nil {
		return nil, false
	}
	newCount, isListed := 0, map[EffectKey]bool{}
	for _, e := range now {
		if len(counts) < len(now) { // the query returns several rows for one event and consumer
			e.Count = counts[KeyOf(e)]
		}
		count, isOld := before[KeyOf(e)]
		if isOld && count == e.Count || isListed[KeyOf(e)] {
			continue
		}
		if !isOld {
			newCount++
		}
		changed, isListed[KeyOf(e)] = append(changed, e), true
	}
	return changed, len(counts)-newCount == len(before)
}
