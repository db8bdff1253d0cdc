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
		Description: "No replication slot makes Postgres keep its write-ahead log (WAL) for ever. When the outbox has drained, the harness writes to its own " +
			"database on the same server, as busy tables beside an idle outbox do. Every slot of the trial's database must then confirm a position " +
			"beyond those writes. It is a violation if a slot has not done so within ten times the delivery deadline, while everything was healthy. " +
			"Either no client reads the slot, or the client confirms only the events that it publishes and ignores the other positions that the " +
			"server reports. It is also a violation if a transaction of the target stays open that long and holds back a slot's restart_lsn, the " +
			"position from which the server keeps WAL.",
		MayNotApply: true,
		Judge:       judgeWALIsBounded,
	}
}

func judgeWALIsBounded(f *facts.Facts) (r Finding) {
	readings := f.History.Readings(history.LedgerSlots)
	if len(readings) == 0 {
		why := "the replication slots were not read, because the outbox did not drain completely"
		if drain := f.History.Drain; drain != nil {
			why = facts.WithReason(why, drain.Drain.Why)
		}
		return Finding{UnknownReasons: []string{why}, NotApplicable: true}
	}
	first, last := readings[0], readings[len(readings)-1]
	unconfirmed := laggingSlotNotes(first, last, func(s history.Slot) uint64 { return s.Confirmed })
	switch why := whySlotsMayStillAdvance(f, first, last); {
	case last.Ledger.Unread != "":
		return unknownFinding("the replication slots could not be read: " + last.Ledger.Unread)
	case len(last.Ledger.Slots) == 0:
		return unknownFinding("the trial's database has no replication slot")
	case len(unconfirmed) == 0:
		return judgeOpenTransactions(f, first, last)
	case isRetryingPoison(f): // the relay must not confirm an event that it still has to publish
		return Finding{NotApplicable: true}
	case why != "":
		return unknownFinding("a slot did not confirm the WAL that was written for another database, but " + why)
	}
	r.addViolation(Violation{
		Summary: "a replication slot did not confirm the WAL that was written for another database, so Postgres cannot remove that WAL",
	}, func() []string {
		return evidence.Lines(f, "", "", unconfirmed)
	})
	return r
}

// judgeOpenTransactions checks whether an open transaction of the target forces a slot to keep WAL that the slot's
// client has already confirmed. An old restart_lsn alone is not a violation. Postgres advances restart_lsn only at
// checkpoints, and any open transaction on the server can block it.
func judgeOpenTransactions(f *facts.Facts, first, last *history.Event) (r Finding) {
	slots := laggingSlotNotes(first, last, func(s history.Slot) uint64 { return s.Restart })
	var transactions []string
	for _, holder := range last.Ledger.Holders {
		if !holder.Foreign {
			transactions = append(transactions, openTransactionNote(holder, first, last))
		}
	}
	const but = "a transaction stayed open and a slot's restart_lsn did not advance, but "
	switch why := whySlotsMayStillAdvance(f, first, last); {
	case len(slots) == 0 || len(transactions) == 0:
	case why != "":
		r.addUnknownReason(but + why)
	case !last.Ledger.Checkpointed:
		r.addUnknownReason(but + "the slot confirmed no checkpoint, and restart_lsn advances only at a checkpoint")
	case len(transactions) < len(last.Ledger.Holders):
		r.addUnknownReason(but + "a transaction that is not the target's was open on the server for just as long")
	default:
		r.addViolation(Violation{
			Summary: "a transaction stays open, so a replication slot keeps WAL whatever its client confirms",
		}, func() []string {
			return evidence.Lines(f, "", "", append(slots, transactions...))
		})
	}
	return r
}

// whySlotsMayStillAdvance returns a reason why the replication slots may not have had enough time to advance. The
// arguments first and last are the events in which the harness read the slots' positions.
func whySlotsMayStillAdvance(f *facts.Facts, first, last *history.Event) string {
	deadline, waited := f.Trial.Promise.Time, history.ElapsedSinceLastStall(f.History.Stalls, first.At, last.At)
	switch why := f.Health.WhyWorkMayContinue(f.History.Publisher()); {
	case why != "":
		return why
	case deadline <= 0:
		return noDeadlineReason
	case waited/10 < deadline || waited < history.MinTimeWithoutTraffic:
		return waitTooShortReason
	}
	return ""
}

// laggingSlotNotes returns a note for each slot that keeps WAL and whose position is behind the harness's own
// writes.
func laggingSlotNotes(first, last *history.Event, position func(history.Slot) uint64) (notes []string) {
	for _, s := range last.Ledger.Slots {
		if s.Restart == 0 || position(s) >= last.Ledger.Written {
			continue
		}
		reader := "no client streams from it"
		if s.Active {
			reader = "a client streams from it"
		}
		notes = append(notes, fmt.Sprintf("the slot %s has confirmed %s, and the harness had written up to %s at %s: at %s the slot keeps %d bytes, from %s on; %s",
			s.Name, evidence.FormatLSN(s.Confirmed), evidence.FormatLSN(last.Ledger.Written), evidence.FormatTime(first.At), evidence.FormatTime(last.At), s.Retained, evidence.FormatLSN(s.Restart), reader))
	}
	return notes
}

func openTransactionNote(h history.Holder, first, last *history.Event) string {
	note := fmt.Sprintf("the transaction %s was open at %s and still at %s, after checkpoints that the slots have confirmed", h.ID, evidence.FormatTime(first.At), evidence.FormatTime(last.At))
	switch {
	case h.Prepared:
		return note + ": it is prepared, and was neither committed nor rolled back"
	case h.Tables != "":
		return note + ": it holds locks on " + h.Tables
	}
	return note
}
