package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func scriptAfterRun(baseline history.Baseline) *script {
	s := newScript()
	s.events[0].Trial.Baseline = &baseline
	return s
}

func TestALossBeforeTheOutboxRowHasACause(t *testing.T) {
	tell := func(outboxRowOf ...string) *Story {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"jobs"}}).call("o1").commit(appDB, "o1", "insert orders", "insert addresses").seeCommitted("o1")
		for _, order := range outboxRowOf {
			s.commit(appDB, order, "insert jobs")
		}
		return s.fault(faults.Kill, "app.0").tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "no row", tell(), "no-outbox-row", "the fault comes before the later transaction")
	expect(t, "the row of another order", tell("o2"), "no-outbox-row")
	expect(t, "its own row", tell("o1"), "")
	expect(t, "a row that names no order", tell(""), "")
	staged := scriptAfterRun(history.Baseline{Outbox: []string{"jobs"}}).call("o1").commit(appDB, "o1", "insert orders", "insert staged").seeCommitted("o1")
	expect(t, "a row in an earlier stage", staged.commit(relayDB, "o1", "update staged").fault(faults.Kill, "relay.0").tell(properties.NoLostEvent, "", history.Lost), "")
}

func TestAnEventThatWaitsInTheDatabaseIsNotOnlyInMemory(t *testing.T) {
	tell := func(pending int64) *Story {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"jobs"}}).call("o1").commit(appDB, "o1", "insert orders", "insert events").seeCommitted("o1")
		return s.fault(faults.Cut, appDB).pending(pending).wait(20*time.Second).probeWithOrder(faults.Relay, "o2").publish("o1", "").tell(properties.NoStall, "", history.Stalled)
	}
	expect(t, "the pending query counts it", tell(1), "no-fallback-poll")
	expect(t, "nothing is pending", tell(0), "no-outbox-row")
}

func TestAnEventThatEndsBetweenTwoStagesHasACause(t *testing.T) {
	tell := func(handover ...string) *Story {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"deliveries", "outbox"}}).place("o1").commit(relayDB, "o1", handover...)
		return s.fault(faults.Kill, "relay.0").tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "only the mark", tell("update outbox"), "marked-before-handover")
	expect(t, "the mark and the next row", tell("update outbox", "insert deliveries"), "row-not-taken-up")
}

func TestACursorThatMovesWithoutTheEventIsTheCause(t *testing.T) {
	tell := func(change string) *Story {
		s := scriptAfterRun(history.Baseline{Cursor: "position"}).place("o1").commit(relayDB, "", change)
		return s.fault(faults.Kill, "relay.0").tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "the cursor", tell("update position"), "cursor-moved-without-event")
	expect(t, "a heartbeat", tell("update heartbeat"), "")
}

func TestARowThatNobodyPublishesAfterAFaultIsTheCause(t *testing.T) {
	afterKill := func() *script {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"outbox"}})
		s.call("o1").commit(appDB, "o1", "insert orders", "insert a", "insert b", "insert c", "insert outbox").seeCommitted("o1").pending(1)
		return s.fault(faults.Kill, "relay.0")
	}
	expect(t, "no publish", afterKill().tell(properties.NoLostEvent, "", history.Stuck), "row-not-taken-up", "(insert orders, insert outbox and 3 other changes)")
	expect(t, "nothing is pending", afterKill().pending(0).tell(properties.NoLostEvent, "", history.Lost), "")
	if got := afterKill().publish("o1", "too large").tell(properties.NoLostEvent, "", history.Stuck); nameOf(got) == "row-not-taken-up" {
		t.Error("a row whose publish has failed counts as left alone")
	}
}

func TestARowThatNobodyPollsIsTheCauseToo(t *testing.T) {
	tell := func(outbox string) *Story {
		s := scriptAfterRun(history.Baseline{})
		s.events[0].Trial.LearnedOutbox = []string{outbox}
		s.call("o1").commit(appDB, "o1", "insert orders", "insert outbox").seeCommitted("o1").pending(1)
		return s.fault(faults.Kill, "relay.0").tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "the order has its row", tell("outbox"), "row-not-taken-up")
	expect(t, "another table is the outbox", tell("jobs"), "")
}

func TestAStoryLeavesOutTheBackground(t *testing.T) {
	tell := func(baseline history.Baseline) *Story {
		s := scriptAfterRun(baseline).place("o1").commit(relayDB, "", "update heartbeat").commit(relayDB, "", "update locks")
		return s.fault(faults.Kill, "relay.0").tell(properties.NoLostEvent, "", history.Lost)
	}
	expect(t, "the path is known", tell(history.Baseline{Outbox: []string{"outbox"}}), "row-not-taken-up", "!heartbeat", "relay.0 committed update locks")
	expect(t, "the path is not known", tell(history.Baseline{}), "", "heartbeat")
}

func TestAStoryNamesTheOtherLostOrders(t *testing.T) {
	s := newScript().place("o1").place("o2").publish("o2", "").place("o3").call("o4")
	s.read(history.Ledger{Name: history.LedgerCommitted, Committed: []history.Row{{Order: "o1"}, {Order: "o2"}, {Order: "o3"}}})
	expect(t, "o2 has its event, and o4 no row", s.tell(properties.NoLostEvent, "", history.Lost), "", "\no3 was committed too, and has no event either.")
}
