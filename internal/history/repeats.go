package history

import "cmp"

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
