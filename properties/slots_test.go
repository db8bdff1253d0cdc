package properties

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// slotsReadTwice is a trial that has drained, after which the slots were read twice, some
// time apart. The harness wrote up to 1000.
func slotsReadTwice(apart time.Duration, between func(*builder), list ...Slot) []Event {
	b := complete("o1")
	b.trial.Claims = []string{WALIsBounded}
	first := []Slot{{Name: "s", Active: true, Confirmed: 900, Restart: 800, Retained: 200}}
	b.reading(Ledger{Name: LedgerSlots, Slots: first, Written: 1000})
	between(b)
	b.at += apart
	return b.reading(Ledger{Name: LedgerSlots, Slots: list, Written: 1000}).end()
}

// heldBy is a trial whose slot has confirmed everything while transactions stayed open.
func heldBy(apart time.Duration, restart uint64, checkpointed bool, holders ...Holder) func() []Event {
	return func() []Event {
		h := slotsReadTwice(apart, nothing, Slot{Name: "s", Active: true, Confirmed: 1200, Restart: restart, Retained: int64(1200 - restart)})
		last := history.NewView(h).LatestReading(LedgerSlots)
		last.Holders, last.Checkpointed = holders, checkpointed
		return h
	}
}

func slots() []judgedCase {
	const u, long, stayed = UnknownResult, 6 * time.Second, "a replication slot did not confirm the WAL that was written for another database, so Postgres cannot remove that WAL"
	slot := func(confirmed uint64) Slot {
		return Slot{Name: "s", Active: true, Confirmed: confirmed, Restart: 800, Retained: 200}
	}
	gone := slot(900)
	gone.Restart = 0
	own, foreign := Holder{ID: "740", Tables: "leader"}, Holder{ID: "741", Foreign: true}
	return []judgedCase{
		{name: "slot held by a transaction", history: heldBy(long, 800, true, own), verdict: Fail, wal: Fail,
			summary: "a transaction stays open, so a replication slot keeps WAL whatever its client confirms"},
		{name: "slot that moves past a transaction", history: heldBy(long, 1100, true, own), verdict: Pass},
		{name: "slot held by a stranger", history: heldBy(long, 800, true, foreign), verdict: Pass},
		{name: "slot held by a transaction or a stranger", history: heldBy(long, 800, true, own, foreign), verdict: u, wal: u, why: "is not the target's"},
		{name: "slot held without a checkpoint", history: heldBy(long, 800, false, own), verdict: u, wal: u, why: "confirmed no checkpoint"},
		{name: "slot held for a moment", history: heldBy(time.Second, 800, true, own), verdict: u, wal: u, why: "less than ten times the delivery deadline had passed"},
		{name: "slot that follows", history: func() []Event { return slotsReadTwice(0, nothing, slot(1000)) }, verdict: Pass},
		{name: "slot that stays behind", history: func() []Event { return slotsReadTwice(long, nothing, slot(999)) },
			verdict: Fail, wal: Fail, summary: stayed},
		{name: "slot that nobody reads beside one that follows", history: func() []Event {
			return slotsReadTwice(long, nothing, slot(1000), Slot{Name: "other", Confirmed: 10, Restart: 8, Retained: 992})
		}, verdict: Fail, wal: Fail, summary: stayed},
		{name: "slot that stays behind and is not claimed to follow", history: func() []Event {
			h := slotsReadTwice(long, nothing, slot(999))
			h[0].Trial.Claims = nil
			return h
		}, verdict: Pass, wal: Fail},
		{name: "slot that keeps nothing any more", history: func() []Event { return slotsReadTwice(long, nothing, gone) }, verdict: Pass},
		{name: "slot without the time to follow", history: func() []Event { return slotsReadTwice(time.Second, nothing, slot(999)) },
			verdict: u, wal: u, why: "less than ten times the delivery deadline had passed"},
		{name: "slot that stays behind a stall", history: func() []Event {
			return slotsReadTwice(time.Second, func(b *builder) {
				from := b.at
				b.at += long
				b.add(Event{Kind: KindStall, Stall: &Stall{From: from, For: long}})
			}, slot(999))
		}, verdict: u, wal: u, why: "less than ten times the delivery deadline had passed"},
		{name: "slot whose relay was started again", history: func() []Event {
			return slotsReadTwice(long, func(b *builder) { b.process("relay.0", "exited").process("relay.0", "started") }, slot(999))
		}, verdict: u, wal: u, why: "a fault fired or was healed, or a process started"},
		{name: "slots that are none", history: func() []Event { return slotsReadTwice(long, nothing) }, verdict: u, wal: u, why: "has no replication slot"},
		{name: "slots that could not be read", history: func() []Event {
			b := complete("o1")
			b.trial.Claims = []string{WALIsBounded}
			return b.reading(Ledger{Name: LedgerSlots, Unread: "permission denied"}).end()
		}, verdict: u, wal: u, why: "could not be read: permission denied"},
		{name: "slots that were not read", history: func() []Event {
			return bend(complete("o1"), func(b *builder) { b.trial.Claims = []string{WALIsBounded} }).end()
		}, verdict: u, wal: u, why: "the replication slots were not read"},
	}
}
