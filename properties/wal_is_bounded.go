package properties

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/history"
)

func walIsBounded() Rule {
	return Rule{
		Name: WALIsBounded,
		About: "No replication slot keeps the server's log for ever. When the outbox has drained, the harness writes to a database of " +
			"its own on the same server, as busy tables beside an idle outbox do, and every slot of the trial's database has to " +
			"confirm a position beyond that. It is a violation when one has not within ten times the promised drain, with everything " +
			"healthy: nobody reads it, or its client confirms what it publishes and not what the server tells it beside. It is one, too, " +
			"when a transaction of the target stays open for as long and holds a slot's restart_lsn back, from which on the server keeps its log.",
		optional: true,
		judge:    judgeWAL,
	}
}

func judgeWAL(ix *index) (f finding) {
	if len(ix.slots) == 0 {
		f.absent = true
		why := "the replication slots were not read: the wait for the outbox did not end with everything there"
		if ix.drain != nil {
			why = because(why, ix.drain.Drain.Why)
		}
		f.unknown(why)
		return f
	}
	first, last := ix.slots[0], ix.slots[len(ix.slots)-1]
	switch {
	case last.Ledger.Unread != "":
		f.unknown("the replication slots could not be read: " + last.Ledger.Unread)
		return f
	case len(last.Ledger.Slots) == 0:
		f.unknown("the trial's database has no replication slot")
		return f
	}
	var behind []string
	for _, slot := range last.Ledger.Slots {
		if slot.Restart != 0 && slot.Confirmed < last.Ledger.Written {
			behind = append(behind, slotFact(slot, first, last))
		}
	}
	if len(behind) == 0 {
		return ix.judgeHeld(first, last)
	}
	if why := ix.slotsGivenTime(first, last); why != "" {
		f.unknown("a slot stayed behind what was written to another database, but " + why)
		return f
	}
	f.violations = append(f.violations, Violation{
		Summary:  "a replication slot stayed behind what was written to another database, and keeps the server's log",
		Evidence: ix.evidence("", "", behind),
	})
	return f
}

// judgeHeld judges slots that have confirmed everything. A restart position that is behind shows
// nothing by itself: it moves at checkpoints, and any transaction on the server holds it.
func (ix *index) judgeHeld(first, last *Event) (f finding) {
	var held, own []string
	for _, slot := range last.Ledger.Slots {
		if slot.Restart != 0 && slot.Restart < last.Ledger.Written {
			held = append(held, slotFact(slot, first, last))
		}
	}
	for _, h := range last.Ledger.Holders {
		if !h.Foreign {
			own = append(own, holderFact(h, first, last))
		}
	}
	if len(held) == 0 || len(own) == 0 {
		return f
	}
	const but = "a transaction stayed open and a slot's restart_lsn stayed behind, but "
	switch why := ix.slotsGivenTime(first, last); {
	case why != "":
		f.unknown(but + why)
	case !last.Ledger.Checkpointed:
		f.unknown(but + "the slot confirmed no checkpoint, at which it could have moved")
	case len(own) < len(last.Ledger.Holders):
		f.unknown(but + "a transaction that is not the target's was open on the server for as long")
	default:
		f.violations = append(f.violations, Violation{
			Summary:  "a transaction stays open, and makes a replication slot keep the server's log whatever it confirms",
			Evidence: ix.evidence("", "", append(held, own...)),
		})
	}
	return f
}

func holderFact(h Holder, first, last *Event) string {
	fact := fmt.Sprintf("the transaction %s was open at %s and still at %s, after checkpoints that the slots have confirmed", h.ID, at(first), at(last))
	switch {
	case h.Prepared:
		return fact + ": it is prepared, and nobody has ended it"
	case h.Tables != "":
		return fact + ": it has locks in " + h.Tables
	}
	return fact
}

// slotsGivenTime says why the time between the two readings of the slots proves
// nothing; empty when it does.
func (ix *index) slotsGivenTime(first, last *Event) string {
	if why := ix.settled(ix.publisher()); why != "" {
		return why
	}
	p, waited := ix.trial.Promise, history.Waited(ix.stalls, first.At, last.At)
	switch {
	case p.Time <= 0:
		return "the target promises no time for its drain"
	case waited/10 < p.Time || waited < history.SilentLeast:
		return "ten times the promised drain was not spent"
	}
	return ""
}

func slotFact(s Slot, first, last *Event) string {
	reader := "nobody streams from it"
	if s.Active {
		reader = "somebody streams from it"
	}
	return fmt.Sprintf("the slot %s has confirmed %s, and the harness had written up to %s at %s: at %s it keeps %d bytes, from %s on; %s",
		s.Name, lsn(s.Confirmed), lsn(last.Ledger.Written), at(first), at(last), s.Retained, lsn(s.Restart), reader)
}
