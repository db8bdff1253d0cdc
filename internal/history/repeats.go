package history

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
)

// Likeness is equal for the messages of one request that differ only in their ids and times.
type Likeness struct{ order, eventType, content string }

// LikenessOf returns the likeness of an entry of a destination's log. The content includes the topic.
func LikenessOf(m Message) Likeness {
	return Likeness{m.Order, m.Type, cmp.Or(m.ContentWithoutID, m.Content)}
}

// IDsOfRepeats returns the id of an event in the log, and the ids of all messages like it.
func IDsOfRepeats(log []Message, eventID string) map[string]bool {
	isLikeEvent, ids := map[Likeness]bool{}, map[string]bool{eventID: true}
	for _, m := range log {
		if m.EventID == eventID {
			isLikeEvent[LikenessOf(m)] = true
		}
		if isLikeEvent[LikenessOf(m)] {
			ids[m.EventID] = true
		}
	}
	return ids
}

// OwnDatabaseErrorBetween returns a request of the first publish's sender that the database refused between two publishes, without
// the harness's doing. It returns nil if there is none.
func (l Exchanges) OwnDatabaseErrorBetween(first, second *Exchange) *Exchange {
	return l.First(func(x *Exchange) bool {
		isOwnError := x.Refused() && x.Answer.Wire.RefusedWith == "" && x.Server() == faults.Postgres
		isBetween := x.First.Seq > first.First.Seq && x.First.Seq < second.First.Seq
		return isOwnError && isBetween && x.Instance() == first.Instance()
	})
}
