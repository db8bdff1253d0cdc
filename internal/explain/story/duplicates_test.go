package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestTheCausesOfDuplicatesAndOfUnstoredEvents(t *testing.T) {
	sendDirectly := func(s *script, eventID string) *script {
		return s.send("app.0/broker", history.WireRequest, history.Wire{Label: "publish", Order: "o1", EventID: eventID})
	}
	withLines := func(polledTable string) *Story {
		s := newScript()
		s.events[0].Trial.Baseline = &history.Baseline{}
		s.call("o1").commit(appDB, "o1", "insert orders", "insert lines").answer("o1", history.OK).seeCommitted("o1")
		return sendDirectly(s, "eo1").fault(faults.Kill, "app.0").ask(relayDB, "select "+polledTable, "").tell(properties.NoLostEvent, "", history.Lost)
	}
	requeued := func(sqlError string) *Story {
		s := newScript().place("o1").publish("o1", "").deliver("o1").ask("consumer.0/postgres", "insert inbox", sqlError)
		s.tell(properties.ComesToRest, "", "")
		history.NewView(s.events).Drain.Drain.Requeued = "eo1"
		return ExplainViolation(s.events, properties.ComesToRest, properties.Violation{Order: "o1"})
	}
	beside := func(eventID string) *Story {
		return sendDirectly(newScript().place("o1"), eventID).fault(faults.Kill, "app.0").publish("o1", "").mark().tell(properties.NoLostEvent, "", history.Lost)
	}
	ackedFirst := func(hasInbox bool) *Story {
		s := newScript().place("o1").publish("o1", "").deliver("o1")
		if s.events[0].Trial.Baseline = (&history.Baseline{Later: time.Second}); hasInbox {
			s.commit("consumer.0/postgres", "o1", "insert inbox")
		}
		return s.settle("ack").fault(faults.Kill, "consumer.0").tell(properties.AppliedOnce, "billing", history.Lost)
	}
	writesFirst := func(hasPublishedBefore bool) *Story {
		s := newScript().place("o1")
		for _, relay := range []string{"relay.0", "relay.1"} {
			if hasPublishedBefore {
				s.send(relay+"/broker", history.WireRequest, history.Wire{Label: "publish", Order: "o0"})
			}
			s.exchange(relay+"/postgres", history.Wire{Label: "update outbox", Write: true})
			s.send(relay+"/broker", history.WireRequest, history.Wire{Label: "publish", Order: "o1"})
		}
		return s.tell(properties.OneOwner, "", "")
	}
	resent := func(change string) *Story {
		s, log := newScript().place("o1").publish("o1", "").mark(), []history.Message{}
		for _, id := range []string{"eo1", "b", "c", "d", "e", "f"} {
			s.commit(relayDB, "o1", change)
			log = append(log, history.Message{Order: "o1", EventID: id})
		}
		s.tell(properties.ComesToRest, "", "")
		history.NewView(s.events).Drain.Drain.Restless = "eo1"
		reading := history.Event{Seq: len(s.events) + 1, Kind: history.KindLedger, Ledger: &history.Ledger{Name: history.LedgerLog, Log: log, Final: true}}
		return ExplainViolation(append(s.events, reading), properties.ComesToRest, properties.Violation{Order: "o1", Summary: "again under new ids"})
	}
	endless := func(s *script) *Story {
		s.repeat(func(s *script) { s.publish("o1", "") }).tell(properties.ComesToRest, "", "")
		history.NewView(s.events).Drain.Drain.Restless = "eo1"
		return ExplainViolation(s.events, properties.ComesToRest, properties.Violation{Order: "o1"})
	}
	copied := func(sqlError string) *Story {
		s := newScript().place("o1").publish("o1", "").ask(relayDB, "update outbox", sqlError).publish("o1", "")
		s.tell(properties.OneOwner, "", "")
		return ExplainViolation(s.events, properties.OneOwner, properties.Violation{Order: "o1", Summary: "twice, although no fault was injected"})
	}
	for i, c := range []struct {
		story *Story
		want  string
	}{
		{newScript().place("o1").publish("o1", "").publish("o1", "").tell(properties.OneOwner, "", ""), "polls-overlap"},
		{sendDirectly(newScript().place("o1"), "eo1").publish("o1", "").tell(properties.OneOwner, "", ""), "two-senders"},
		{resent("insert outbox"), "sent-row-written-again"}, {resent("insert attempts"), "resent-with-new-ids"},
		{endless(newScript().place("o1")), rowNeverMarked}, {endless(newScript().place("o1").publish("o1", "").mark()), ""},
		{copied("40001"), "resent-after-database-error"}, {copied(""), "sent-row-taken-again"},
		{requeued("23505"), "duplicate-taken-for-error"}, {requeued(""), "duplicate-requeued"},
		{withLines("outbox"), noOutboxRow}, {withLines("lines"), ""},
		{ackedFirst(false), ackBeforeEffect}, {ackedFirst(true), ""},
		{writesFirst(false), "claim-not-exclusive"}, {writesFirst(true), "row-not-claimed"},
		{beside("other"), "sent-beside-outbox"}, {beside("eo1"), ""},
	} {
		got := ""
		if c.story.Cause != nil {
			got = c.story.Cause.Name
		}
		if got != c.want {
			t.Errorf("case %d has the cause %q, want %q", i, got, c.want)
		}
	}
}
