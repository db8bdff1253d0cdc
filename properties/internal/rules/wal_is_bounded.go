package rules

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func walIsBounded() Rule {
	return Rule{
		Name: WALIsBounded,
		About: "No replication slot keeps the server's log for ever. When the outbox has drained, the harness writes to a database of " +
			"its own on the same server, as busy tables beside an idle outbox do, and every slot of the trial's database has to " +
			"confirm a position beyond that. It is a violation when one has not within ten times the promised drain, with everything " +
			"healthy: nobody reads it, or its client confirms what it publishes and not what the server tells it beside. It is one, too, " +
			"when a transaction of the target stays open for as long and holds a slot's restart_lsn back, from which on the server keeps its log.",
		Optional: true,
		Judge:    judgeWALIsBounded,
	}
}

func judgeWALIsBounded(f *facts.Facts) (r Finding) {
	readings := f.History.Readings(history.LedgerSlots)
	if len(readings) == 0 {
		why := "the replication slots were not read: the wait for the outbox did not end with everything there"
		if drain := f.History.Drain; drain != nil {
			why = facts.Because(why, drain.Drain.Why)
		}
		return Finding{Why: []string{why}, NotApplicable: true}
	}
	first, last := readings[0], readings[len(readings)-1]
	unconfirmed := laggingSlotNotes(first, last, func(s history.Slot) uint64 { return s.Confirmed })
	switch why := whySlotsHadNoTime(f, first, last); {
	case last.Ledger.Unread != "":
		return undecided("the replication slots could not be read: " + last.Ledger.Unread)
	case len(last.Ledger.Slots) == 0:
		return undecided("the trial's database has no replication slot")
	case len(unconfirmed) == 0:
		return judgeOpenTransactions(f, first, last)
	case why != "":
		return undecided("a slot stayed behind what was written to another database, but " + why)
	}
	r.fail(Violation{
		Summary:  "a replication slot stayed behind what was written to another database, and keeps the server's log",
		Evidence: evidence.Lines(f, "", "", unconfirmed),
	})
	return r
}

// judgeOpenTransactions judges slots that have confirmed everything. A lagging restart position
// proves nothing by itself: it moves only at checkpoints, and any transaction on the server holds it back.
func judgeOpenTransactions(f *facts.Facts, first, last *history.Event) (r Finding) {
	slots := laggingSlotNotes(first, last, func(s history.Slot) uint64 { return s.Restart })
	var transactions []string
	for _, holder := range last.Ledger.Holders {
		if !holder.Foreign {
			transactions = append(transactions, holderNote(holder, first, last))
		}
	}
	const but = "a transaction stayed open and a slot's restart_lsn stayed behind, but "
	switch why := whySlotsHadNoTime(f, first, last); {
	case len(slots) == 0 || len(transactions) == 0:
	case why != "":
		r.unknown(but + why)
	case !last.Ledger.Checkpointed:
		r.unknown(but + "the slot confirmed no checkpoint, at which it could have moved")
	case len(transactions) < len(last.Ledger.Holders):
		r.unknown(but + "a transaction that is not the target's was open on the server for as long")
	default:
		r.fail(Violation{
			Summary:  "a transaction stays open, and makes a replication slot keep the server's log whatever it confirms",
			Evidence: evidence.Lines(f, "", "", append(slots, transactions...)),
		})
	}
	return r
}

// whySlotsHadNoTime says why the time between the two readings of the slots proves nothing.
func whySlotsHadNoTime(f *facts.Facts, first, last *history.Event) string {
	deadline, waited := f.Trial.Promise.Time, history.Waited(f.History.Stalls, first.At, last.At)
	switch why := f.Health.WhyUnsettled(f.History.Publisher()); {
	case why != "":
		return why
	case deadline <= 0:
		return noDeadline
	case waited/10 < deadline || waited < history.SilentLeast:
		return waitTooShort
	}
	return ""
}

// laggingSlotNotes describe the slots that keep WAL, and whose position is behind what the harness has written.
func laggingSlotNotes(first, last *history.Event, position func(history.Slot) uint64) (notes []string) {
	for _, s := range last.Ledger.Slots {
		if s.Restart == 0 || position(s) >= last.Ledger.Written {
			continue
		}
		reader := "nobody streams from it"
		if s.Active {
			reader = "somebody streams from it"
		}
		notes = append(notes, fmt.Sprintf("the slot %s has confirmed %s, and the harness had written up to %s at %s: at %s it keeps %d bytes, from %s on; %s",
			s.Name, evidence.LSN(s.Confirmed), evidence.LSN(last.Ledger.Written), evidence.Time(first.At), evidence.Time(last.At), s.Retained, evidence.LSN(s.Restart), reader))
	}
	return notes
}

func holderNote(h history.Holder, first, last *history.Event) string {
	note := fmt.Sprintf("the transaction %s was open at %s and still at %s, after checkpoints that the slots have confirmed", h.ID, evidence.Time(first.At), evidence.Time(last.At))
	switch {
	case h.Prepared:
		return note + ": it is prepared, and nobody has ended it"
	case h.Tables != "":
		return note + ": it has locks in " + h.Tables
	}
	return note
}
