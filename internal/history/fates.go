package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Fate is what the target was seen to do with a poison event.
type Fate string

// These constants are the values of [Fate]. [Fate.describe] puts them into words.
const (
	// FateRetried means that the publisher was still trying to publish the event when the wait for the outbox ended.
	FateRetried Fate = "still retried"
	// FateSetAside means that the publisher wrote the event to another table, or changed its row so that it is neither
	// pending nor like a row that was sent.
	FateSetAside Fate = "set aside"
	// FateMarkedSent means that the row got every mark that the rows of the published events got.
	FateMarkedSent Fate = "marked as sent"
	// FateDeleted means that the row was deleted, and that no other row took its place.
	FateDeleted Fate = "deleted"
	// FateNotRetried means that the attempts had paused or ended, and that nothing shows which of the two.
	FateNotRetried Fate = "not tried again before the trial ended"
	// FateNeverTried means that no publish of the event was seen.
	FateNeverTried Fate = "never tried"
	// FateStored means that the event is in the broker's log, so the broker did not refuse it as planned.
	FateStored Fate = "stored"
)

// describe returns a phrase that can follow the word "was".
func (f Fate) describe(destination brokers.Noun) string {
	if f == FateStored {
		return "stored by " + destination.The()
	}
	return string(f)
}

// PoisonFate says what became of the event of one poison order.
type PoisonFate struct {
	Order string
	Fate  Fate
	// Attempts is the number of publishes that carried the event.
	Attempts int
}

// PoisonFates returns the fate of each poison order that has committed, in the order of the workload.
func (v *View) PoisonFates() (fates []PoisonFate) {
	if !v.Excuses.HasPoison() {
		return nil
	}
	seen := v.gatherPoisonEvidence()
	for _, order := range v.Trial.Poison {
		if v.Excuses.isCommitted[order] {
			fates = append(fates, PoisonFate{order, seen.fateOf(order), len(seen.attemptsByOrder[order])})
		}
	}
	return fates
}

// poisonEvidence holds what a history shows about the events and the rows of the poison orders.
type poisonEvidence struct {
	attemptsByOrder map[string][]time.Duration
	isStored        map[string]bool
	isGivenUp       map[string]bool
	rowByOrder      map[string]RowEnd
	// copiedAtByOrder is when the publisher last added a row that names the order, after the order's own commit.
	copiedAtByOrder map[string]time.Duration
	// sentMarks are the marks that the rows of all published events have.
	sentMarks        []string
	isNothingPending bool
	endAt, deadline  time.Duration
}

func (v *View) gatherPoisonEvidence() poisonEvidence {
	pending := v.LatestReading(LedgerPending).Pending
	p := poisonEvidence{
		attemptsByOrder: map[string][]time.Duration{}, isStored: map[string]bool{}, rowByOrder: map[string]RowEnd{}, copiedAtByOrder: map[string]time.Duration{},
		isNothingPending: pending != nil && *pending == 0, endAt: v.Events[len(v.Events)-1].At, deadline: v.Trial.Promise.Time,
	}
	if v.Drain != nil {
		p.endAt = v.Drain.At
	}
	for _, x := range v.Exchanges() {
		if sent := x.Sent(); x.IsPublish() {
			for _, event := range sent.Wire.Carried() {
				p.attemptsByOrder[event.Order] = append(p.attemptsByOrder[event.Order], sent.At)
			}
		}
	}
	for _, m := range v.LatestReading(LedgerLog).Log {
		p.isStored[m.Order] = true
	}
	p.isGivenUp = map[string]bool{}
	for _, order := range v.LatestReading(LedgerGivenUp).GivenUp {
		p.isGivenUp[order] = true
	}
	p.addRowEnds(v.LatestReading(LedgerCommits).RowEnds)
	for _, c := range v.Commits() {
		for _, r := range c.Rows {
			for _, order := range r.Orders {
				if attempts := p.attemptsByOrder[order]; r.Adds() && len(attempts) > 0 && c.At > attempts[0] && c.CommittedBy.ArrivedFrom(v.Publisher()) {
					p.copiedAtByOrder[order] = c.At
				}
			}
		}
	}
	return p
}

func (p *poisonEvidence) addRowEnds(rows []RowEnd) {
	isFirst := true
	for _, row := range rows {
		switch p.rowByOrder[row.Order] = row; {
		case !p.isStored[row.Order] || row.Deleted || len(row.Marks) == 0:
		case isFirst:
			p.sentMarks, isFirst = slices.Clone(row.Marks), false
		default:
			p.sentMarks = slices.DeleteFunc(p.sentMarks, func(mark string) bool { return !slices.Contains(row.Marks, mark) })
		}
	}
}

func (p poisonEvidence) fateOf(order string) Fate {
	attempts, row := p.attemptsByOrder[order], p.rowByOrder[order]
	switch {
	case p.isStored[order]:
		return FateStored
	case len(attempts) == 0:
		return FateNeverTried
	case p.isGivenUp[order]:
		return FateSetAside
	}
	// A copy of a row that stays pending may be a mere log of the attempts.
	isCopied, isRetried := p.copiedAtByOrder[order] > attempts[len(attempts)-1], p.isStillRetried(attempts)
	hasSentMarks := len(p.sentMarks) > 0 && !slices.ContainsFunc(p.sentMarks, func(mark string) bool { return !slices.Contains(row.Marks, mark) })
	switch {
	case isCopied && (row.Deleted || p.isNothingPending || !isRetried):
		return FateSetAside
	case row.Deleted:
		return FateDeleted
	case hasSentMarks && (p.isNothingPending || !isRetried):
		return FateMarkedSent
	case p.isNothingPending && len(row.Marks) > 0 && len(p.sentMarks) > 0:
		return FateSetAside
	case isRetried:
		return FateRetried
	}
	return FateNotRetried
}

// isStillRetried reports whether the next attempt was not overdue at the end, to judge by the pauses so far.
func (p poisonEvidence) isStillRetried(attempts []time.Duration) bool {
	if len(attempts) < 2 {
		return false
	}
	var longestPause time.Duration
	for i, at := range attempts[1:] {
		longestPause = max(longestPause, at-attempts[i])
	}
	return p.endAt-attempts[len(attempts)-1] <= max(p.deadline/2, 2*longestPause)
}

// DescribeFates returns one sentence about the fates, or "" if there are none.
func DescribeFates(fates []PoisonFate, destination brokers.Noun) string {
	switch len(fates) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("The poison event was %s.", fates[0].Fate.describe(destination))
	}
	countByFate := map[Fate]int{}
	for _, f := range fates {
		countByFate[f.Fate]++
	}
	var parts []string
	for _, fate := range []Fate{FateRetried, FateSetAside, FateMarkedSent, FateDeleted, FateNotRetried, FateNeverTried, FateStored} {
		switch n := countByFate[fate]; n {
		case 0:
		case len(fates):
			return fmt.Sprintf("All %d poison events were %s.", n, fate.describe(destination))
		case 1:
			parts = append(parts, "1 was "+fate.describe(destination))
		default:
			parts = append(parts, fmt.Sprintf("%d were %s", n, fate.describe(destination)))
		}
	}
	last := len(parts) - 1
	return fmt.Sprintf("Of the %d poison events, %s and %s.", len(fates), strings.Join(parts[:last], ", "), parts[last])
}
