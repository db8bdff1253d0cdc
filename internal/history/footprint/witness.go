package footprint

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Contradict says what a record without faults shows against the counts of an applied query, or returns "". The counts are the
// sums over the program's consumers, and isRead tells the query's tables.
func Contradict(r Record, countByEvent map[string]int, consumerCount int, isRead func(table string) bool) string {
	learned := keepEffects(Learn(r), func(_ string, e manifest.Effect) bool { return e.Verb == manifest.Insert && isRead(e.Table) })
	events := lists.Keep(newTally(r, learned).events, func(e *event) bool { return len(learned.Of(e.Type)) > 0 && !e.MayHaveNoEffect })
	commits := lists.Keep(r.Commits, func(c Commit) bool {
		return c.IsOwn && slices.ContainsFunc(c.Changes, func(c outboxrow.Change) bool { return c.Kind == history.ChangeInsert && learned.Names(c.Table) })
	})
	isRemoved := slices.ContainsFunc(r.Commits, func(c Commit) bool {
		return slices.ContainsFunc(c.Changes, func(c outboxrow.Change) bool { return c.Kind != history.ChangeInsert && learned.Names(c.Table) })
	})
	isTypeCounted := map[string]bool{}
	for _, e := range events {
		isTypeCounted[e.Type] = isTypeCounted[e.Type] || countByEvent[e.ID] > 0
	}
	for _, e := range events {
		switch count := countByEvent[e.ID]; {
		case count == 0 && isTypeCounted[e.Type] && !isRemoved:
			return fmt.Sprintf("the query misses an event for which the consumer committed %s, as it did for the others", learned)
		case count > consumerCount && e.deliveryCount <= consumerCount && len(commits) <= len(events)*consumerCount:
			return fmt.Sprintf("the query counts %d effects of an event that had no duplicate and no second transaction, and the consumer committed %s for each event", count, learned)
		}
	}
	return ""
}
