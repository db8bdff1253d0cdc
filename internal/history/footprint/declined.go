package footprint

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A payment may be declined. A consumer that writes such a status and then reports it has applied the event. One that writes it and
// tells nobody may have given up, and so may one that a fault has hit. Only both together are a violation.

// decline is such a status of one event.
type decline struct {
	// commit is 0 if the event has none.
	commit int
	line   string
	// followsFault is about a fault during the event. An earlier one sets only wasEverHit, and may have left a broken connection.
	followsFault, wasEverHit bool
}

func (d decline) isUnprovoked() bool { return d.commit > 0 && !d.wasEverHit }

// hasUnprovokedDecline reports whether the consumer has shown that it declines without a fault. Its other declines then prove nothing.
func (a *account) hasUnprovokedDecline() bool {
	for _, s := range a.shareByEvent {
		if s.decline.isUnprovoked() && s.got == 0 {
			return true
		}
	}
	return false
}

// hasOnlyDeclines is false for fewer events than a fault-free run has, because chance may decline those.
func (a *account) hasOnlyDeclines() bool {
	const fewestEvents = 3
	for _, s := range a.shareByEvent {
		if s.decline.commit == 0 || s.got > 0 {
			return false
		}
	}
	return len(a.shareByEvent) >= fewestEvents
}

// noteDeclined looks at a write that does not fit the account's effect.
func (t *tally) noteDeclined(a *account, tx transaction, w write) {
	c, isNew := columnOf(w.newColumns(), a.effect.Column)
	if a.effect.Value == "" || !isNew || !badNewsPattern.MatchString(c.Value) {
		return
	}
	written := a.effect
	written.Value = c.Value
	causes, _ := tx.causesOf(w, func(e *event) bool { return a.shareByEvent[e] != nil })
	if lacking := lists.Keep(a.open, a.lacks); tx.namesNothing() && len(lacking) > 0 {
		causes = []*event{lastDelivered(lacking)}
	}
	wasEverHit := slices.ContainsFunc(t.faults, func(f Span) bool { return f.From <= tx.at })
	for _, e := range causes {
		followsFault := slices.ContainsFunc(t.faults, func(f Span) bool { return f.From <= tx.at && e.firstDeliveryAt <= f.To })
		a.shareByEvent[e].decline = decline{t.commitCount, written.String(), followsFault, wasEverHit}
	}
}

// noteReport looks at a write that fits the account's effect. A repeat reports nothing new.
func (t *tally) noteReport(a *account, w write, causes []*event) {
	if w.call != nil || w.Kind == history.ChangeInsert && eventpath.IsNamedLikeOutbox(w.Table) {
		for _, e := range lists.Keep(causes, a.lacks) {
			a.shareByEvent[e].reportedAt = t.commitCount
		}
	}
}

func (t *tally) hasReportedDecline(e *event, s *share) bool {
	return s.decline.commit > 0 && slices.ContainsFunc(t.footprint.Of(e.Type), func(effect manifest.Effect) bool {
		return t.accounts[uncounted(effect)].shareByEvent[e].reportedAt >= s.decline.commit
	})
}
