package outlook

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// A history keeps the verdict that the rules of its own version have given it. Today's longer waits would turn an old failure into
// unknown, so such a history is checked only for what all versions have in common.

// whyNotDueInAnyVersion returns a reason if the first probe came before the role had had its deadlines.
func (f *Fold) whyNotDueInAnyVersion(p *history.Probe) string {
	n := deadlinesUntilProbe
	if f.Limits.MoveTimeEarly || f.Limits.Recheck {
		n = 1
	}
	if f.openInquiry(p.Role) == nil && p.Decided.At < f.calmSince(p.Decided.At)+f.Limits.deadlines(n) {
		return "the harness probed the " + string(p.Role) + " too early: its delivery deadlines had not passed"
	}
	return ""
}

// hasOutcomeInAnyVersion reports whether the role's probes had come to their end. A wait that gave up has still finished with the
// publisher if it has gone on to the consumers.
func (f *Fold) hasOutcomeInAnyVersion(role faults.Role, d *history.Drain) bool {
	q := f.openInquiry(role)
	if q == nil || q.find(history.ProbeOrder) == nil {
		return false
	}
	_, isOvertaken := f.ledgers.overtakenAt(q)
	hasGoneOn := role == f.publisher && len(f.ledgers.effects.missing) > 0
	hasFinished := d.Basis != history.BasisNone || hasGoneOn
	return hasFinished && (isOvertaken || len(q.lastRound()) > 0)
}
