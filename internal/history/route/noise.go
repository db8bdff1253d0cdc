package route

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// Each read may update users.last_seen, and a route may still be about another column of that table. This file tells the two apart.

// noisyColumns has the columns that reads or idle time have changed, for each update of [Background.Changes].
type noisyColumns map[Change][]string

// rowVersions has the latest version of each row, because the log of a database lacks the old one.
type rowVersions map[string]outboxrow.Row

func versionsOf(rows []outboxrow.Change) rowVersions {
	v := rowVersions{}
	for _, row := range rows {
		v[row.Identity()] = row.Row
	}
	return v
}

// advance takes the next change of the log. It returns the columns that an update has changed, if its old version is known.
func (v rowVersions) advance(row outboxrow.Change) (changed outboxrow.Row, isKnown bool) {
	id := row.Identity()
	old := v[id]
	if v[id] = row.Row; row.Kind != outboxrow.Update || id == "" || old == nil {
		return nil, false
	}
	return lists.Keep(row.Row, func(c outboxrow.Column) bool { return !slices.Contains(old, c) }), true
}

func (p Pass) noisyColumnsOf(changes map[Change]bool) noisyColumns {
	noise, versions := noisyColumns{}, rowVersions{}
	reads := lists.Keep(p.Requests, func(r PlayedRequest) bool { return r.IsRead })
	for _, c := range p.Commits {
		for _, row := range c.Changes {
			changed, isKnown := versions.advance(row)
			if !isKnown || !changes[changeOf(row)] {
				continue
			}
			if c.At > p.idleSince() || slices.ContainsFunc(reads, func(r PlayedRequest) bool { return r.isOpenAt(c.At) }) {
				noise[changeOf(row)] = appendAllNew(noise[changeOf(row)], namesOfColumns(changed))
			}
		}
	}
	return noise
}

func namesOfColumns(row outboxrow.Row) (names []string) {
	for _, c := range row {
		names = append(names, c.Name)
	}
	return names
}

// explains reports whether the update has changed only what other traffic changes too. It takes the results of [rowVersions.advance].
func (n noisyColumns) explains(row outboxrow.Change, changed outboxrow.Row, isKnown bool) bool {
	columns, isNoisy := n[changeOf(row)]
	return isNoisy && isKnown && !slices.ContainsFunc(changed, func(c outboxrow.Column) bool { return !slices.Contains(columns, c.Name) })
}

// rowSet has versions of rows.
type rowSet map[[2]string]bool

func (s rowSet) has(row outboxrow.Change) bool { return s[[2]string{row.Table, row.Text}] }

// updatesBeyondNoise returns the updates in noisy tables that have changed another column, or may have.
func (b Background) updatesBeyondNoise(p Pass) rowSet {
	found, versions := rowSet{}, rowVersions{}
	for _, c := range p.Commits {
		for _, row := range c.Changes {
			changed, isKnown := versions.advance(row)
			if _, isNoisy := b.noise[changeOf(row)]; isNoisy && !b.noise.explains(row, changed, isKnown) {
				found[[2]string{row.Table, row.Text}] = true
			}
		}
	}
	return found
}

// takeBackFromNoise lets an update count although reads make such updates too, if it changes another column of a row that an event
// is about. It returns the noise of those updates.
func takeBackFromNoise(writes []write, noise noisyColumns, events []event) noisyColumns {
	taken := noisyColumns{}
	for i, w := range writes {
		columns, isNoisy := noise[changeOf(w.Change)]
		if !isNoisy || len(w.changed) == 0 || noise.explains(w.Change, w.changed, true) {
			continue
		}
		if slices.ContainsFunc(events, func(e event) bool { return e.hasKeyOf(w.Change) || e.hasValueOf(w.changed) }) {
			writes[i].isIncidental, taken[changeOf(w.Change)] = false, columns
		}
	}
	for i, w := range writes {
		writes[i].isNoise = taken.explains(w.Change, w.changed, w.isOldVersionKnown)
	}
	return taken
}

// hasValueOf goes only by values that are too long to be equal by chance.
func (e event) hasValueOf(columns outboxrow.Row) bool {
	return slices.ContainsFunc(valuesOf(outboxrow.Change{Row: columns}), e.has)
}
