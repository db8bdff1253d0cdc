package footprint

import (
	"math"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Totals is what is left of a record's commits in the end. A request that fails may take back its rows and amounts, and then its
// retry writes them again, so a count of the writes would call that twice.
type Totals struct {
	// ByEffect has the rows of each [manifest.Insert], and the sum of the changes for each [manifest.Adjust].
	ByEffect map[manifest.Effect]float64
	// FailedTables have a row that has ended with a status such as failed. That row is not counted.
	FailedTables map[string]bool
}

// rowLife has the first and the last version of a row. The first is nil for a new row, and the last for a deleted one.
type rowLife struct {
	outboxrow.Change
	first, last outboxrow.Row
	isNew       bool
}

// TotalsOf sums up the own commits. A deleted row still counts in the tables for which isQueue is true.
func TotalsOf(commits []Commit, isQueue func(table string) bool) Totals {
	t := Totals{map[manifest.Effect]float64{}, map[string]bool{}}
	for _, life := range livesIn(commits) {
		hasFailed := slices.ContainsFunc(life.last, func(c outboxrow.Column) bool { return isStatus(c) && badNewsPattern.MatchString(c.Value) })
		t.FailedTables[life.Table] = t.FailedTables[life.Table] || hasFailed
		if isLeft := life.last != nil && !hasFailed; life.isNew && (isLeft || isQueue(life.Table)) {
			t.ByEffect[manifest.Effect{Verb: manifest.Insert, Table: life.Table, Times: 1}]++
		}
		for _, c := range life.last {
			if change := life.changeOf(c); change > 0 && !hasFailed {
				t.ByEffect[manifest.Effect{Verb: manifest.Adjust, Table: life.Table, Column: c.Name, Times: 1}] += change
			}
		}
	}
	return t
}

func livesIn(commits []Commit) (lives []*rowLife) {
	versions, lifeByIdentity := map[string]outboxrow.Row{}, map[string]*rowLife{}
	for _, c := range commits {
		for _, change := range c.Changes {
			id := change.Identity()
			if c.IsOwn && (id == "" || lifeByIdentity[id] == nil) {
				lifeByIdentity[id] = &rowLife{Change: change, first: versions[id], isNew: change.Kind == history.ChangeInsert}
				lives = append(lives, lifeByIdentity[id])
			}
			if id != "" {
				versions[id] = change.Row
			}
			if life := lifeByIdentity[id]; c.IsOwn && change.Kind == history.ChangeDelete {
				life.last = nil
			} else if c.IsOwn {
				life.last = change.Row
			}
		}
	}
	return lives
}

// changeOf returns how far an amount has moved. It is 0 for any other column, and for an old row of which the log has one version.
func (l *rowLife) changeOf(c outboxrow.Column) float64 {
	isAmount := numberTypePattern.MatchString(c.Type) && !notAmountPattern.MatchString(c.Name) && !bookkeepingPattern.MatchString(c.Name)
	now, err := strconv.ParseFloat(c.Value, 64)
	if !isAmount || err != nil || slices.Contains(l.Definition.Key, c.Name) {
		return 0
	}
	if l.isNew {
		return math.Abs(now)
	}
	old, _ := columnOf(l.first, c.Name)
	before, err := strconv.ParseFloat(old.Value, 64)
	if err != nil {
		return 0
	}
	return math.Abs(now - before)
}

// Repeats reports whether the totals hold an effect more often than those of one request do. An amount must be a whole multiple,
// because a number such as a code or a duration differs from one trial to the next.
func (t Totals) Repeats(e manifest.Effect, ofOne Totals) bool {
	const tolerance = 1e-9
	got, due := t.ByEffect[uncounted(e)], ofOne.ByEffect[uncounted(e)]
	if e.Verb == manifest.Insert || due == 0 {
		return due > 0 && got > due
	}
	times := math.Round(got / due)
	return times >= 2 && math.Abs(got/due-times) < tolerance
}

// Has reports whether anything is left of an effect.
func (t Totals) Has(e manifest.Effect) bool { return t.ByEffect[uncounted(e)] > 0 }

// Lacks reports whether the totals hold fewer rows than those of one request do, or an amount that has not moved.
func (t Totals) Lacks(e manifest.Effect, ofOne Totals) bool {
	got, due := t.ByEffect[uncounted(e)], ofOne.ByEffect[uncounted(e)]
	return got < due && (e.Verb == manifest.Insert || got == 0)
}
