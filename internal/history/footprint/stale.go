package footprint

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file finds a status that the duplicate of an older event has set back.

type statusKey struct {
	row    string
	effect manifest.Effect
}

// status follows the column that an effect sets to a fixed value, in one row.
type status struct {
	// otherValues are those that the consumer has written before the effect's own.
	otherValues []string
	// newest is the event whose value the duplicate has overwritten. Both are nil while the column has that value.
	newest, duplicate *event
}

func (t *tally) followStatus(a *account, w write) {
	if w.call != nil {
		return
	}
	c, isNew := columnOf(w.newColumns(), a.effect.Column)
	if a.effect.Value == "" || !isNew || len(w.byOrder) == 0 {
		return
	}
	key := statusKey{w.Identity(), a.effect}
	s := cmp.Or(t.statuses[key], &status{})
	t.statuses[key] = s
	newest := newestOf(w.byOrder)
	duplicates := lists.Keep(w.byOrder, func(e *event) bool { return e != newest && e.turn > newest.firstTurn })
	switch share := a.shareByEvent[newest]; {
	case w.fits(a.effect):
		s.newest, s.duplicate = nil, nil
	case share == nil || share.got == 0:
		s.otherValues = append(s.otherValues, c.Value)
	case key.row != "" && len(duplicates) > 0 && slices.Contains(s.otherValues, c.Value):
		s.newest, s.duplicate = newest, lastDelivered(duplicates)
	}
}

func newestOf(events []*event) *event {
	return slices.MaxFunc(events, func(a, b *event) int { return a.firstTurn - b.firstTurn })
}

// revertedByDuplicate returns the effects that are still overwritten, by the event whose duplicate has done that.
func (t *tally) revertedByDuplicate() map[*event]*manifest.Effect {
	reverted := map[*event]*manifest.Effect{}
	for key, s := range t.statuses {
		// The operations say which event is the older one. The order of the deliveries may not.
		if s.newest != nil && !s.newest.IsSuperseded && s.duplicate.IsSuperseded {
			reverted[s.duplicate] = &key.effect
		}
	}
	return reverted
}
