package footprint

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A payment may be declined. A consumer that writes such a status and then reports it has applied the event. One that writes it and
// tells nobody may have given up.

// noteDeclined looks at a write that does not fit the account's effect.
func (t *tally) noteDeclined(a *account, tx transaction, w write) {
	c, isNew := columnOf(w.newColumns(), a.effect.Column)
	if a.effect.Value == "" || !isNew || !badNewsPattern.MatchString(c.Value) {
		return
	}
	causes, _ := tx.causesOf(w, func(e *event) bool { return a.shareByEvent[e] != nil })
	for _, e := range causes {
		a.shareByEvent[e].declinedAt = t.commitCount
	}
}

// noteReport looks at a write that fits the account's effect. A repeat reports nothing new.
func (t *tally) noteReport(a *account, w write, causes []*event) {
	if w.call != nil || w.Kind == history.ChangeInsert && eventpath.IsNamedLikeOutbox(w.Table) {
		for _, e := range keep(causes, a.lacks) {
			a.shareByEvent[e].reportedAt = t.commitCount
		}
	}
}

func (t *tally) hasReportedDecline(e *event, s *share) bool {
	return s.declinedAt > 0 && slices.ContainsFunc(t.footprint.Of(e.Type), func(effect manifest.Effect) bool {
		return t.accounts[uncounted(effect)].shareByEvent[e].reportedAt >= s.declinedAt
	})
}
