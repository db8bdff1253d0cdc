package footprint

import (
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// noteRepeatedUpsert counts a duplicate that has doubled an amount in the row which its first delivery added. One event cannot
// teach that the insert is an upsert. With several, the footprint has the verb adjust.
func (t *tally) noteRepeatedUpsert(a *account, w write) {
	if a.effect.Verb != manifest.Insert || len(a.shareByEvent) != 1 || !w.doublesAmount() {
		return
	}
	isOfOtherEffect := slices.ContainsFunc(t.footprint.All(), func(e manifest.Effect) bool { return e.Table == a.effect.Table && e.Verb == manifest.Adjust })
	for e, s := range a.shareByEvent {
		if isDuplicate := s.got >= s.due && s.lastTurn < e.turn; isDuplicate && !isOfOtherEffect {
			s.got, s.lastTurn = s.got+1, e.turn
		}
	}
}

func (w write) doublesAmount() bool {
	return w.Kind == history.ChangeUpdate && slices.ContainsFunc(w.newColumns(), func(c outboxrow.Column) bool {
		old, _ := columnOf(w.before, c.Name)
		before, _ := strconv.ParseFloat(old.Value, 64) // any other value counts as 0
		after, _ := strconv.ParseFloat(c.Value, 64)
		e, _ := effectOfNewValue(c, w.before)
		return e.Verb == manifest.Adjust && after == 2*before && !duplicateCounterPattern.MatchName(c.Name)
	})
}

var duplicateCounterPattern = lazyregexp.New(`(?i)dup|receiv|repeat`)
