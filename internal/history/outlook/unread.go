package outlook

import (
	"cmp"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
)

// unread tracks the messages in which a missing event may hide.
type unread struct {
	// whyUnreadable belongs to the first message that the manifest's rules could not read.
	whyUnreadable string
	overlooked    []history.Message
}

func (u *unread) observe(reading *history.Ledger) {
	u.overlooked = append(u.overlooked, reading.Overlooked...)
	for _, m := range reading.Log {
		if m.Handler == "" {
			u.whyUnreadable = cmp.Or(u.whyUnreadable, m.Unread)
		}
	}
}

// whyWaitingProvesNothing returns a reason if a missing event may be in a message that the rules did not read. No probe
// could then prove a loss. An event that is pending, or whose deadline has not passed, may still come in a message of its own.
func (w waitRules) whyWaitingProvesNothing() string {
	l := &w.ledgers
	if l.isSomethingPending() || l.handlers.exist() || !w.forHop(w.outboxHop()).isOverdue() {
		return ""
	}
	for _, m := range l.unread.overlooked {
		if order := l.orderNamedBy(m.Order); order != "" && l.events.missing[Item{Order: order}] {
			return "a message names " + order + ", but " + m.Unread
		}
	}
	if l.unread.whyUnreadable != "" {
		return "a message cannot be read: " + strings.ReplaceAll(l.unread.whyUnreadable, "\n", "; ") + "; " + history.FixForUnreadableMessage
	}
	return ""
}
