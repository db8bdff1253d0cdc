package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestPoisonExplainsTheEventsBehindIt(t *testing.T) {
	const tooLarge = "10054: message size exceeds maximum allowed"
	tell := func(round func(*script)) *Story {
		s := newScript()
		s.events[0].Trial.Poison = []string{"p1", "p2"}
		return s.place("p1").place("p2").place("o1").place("o2").repeat(round).tell(properties.NoLostEvent, "", history.Stuck)
	}
	poll := func(s *script) *script { return s.ask(relayDB, "select outbox", "") }
	expect(t, "both are retried", tell(func(s *script) { poll(s).publish("p1", tooLarge).publish("p2", tooLarge) }), PoisonFillsThePoll, "refused 2 poison events, 40 times in all")
	expect(t, "the first is retried", tell(func(s *script) { poll(s).publish("p1", tooLarge) }), StopsAtFirstFailure, "refused one poison event, 20 times")
	expect(t, "none is tried", tell(func(s *script) { poll(s) }), "", "!poison")
	expect(t, "a later event goes out", tell(func(s *script) { poll(s).publish("p1", tooLarge).publish("o2", "") }), "")
	expect(t, "one message holds both", tell(func(s *script) {
		poll(s).send(relayBroker, history.WireRequest, history.Wire{Label: "publish", Order: "p1", More: []history.Carried{{Order: "o1"}}})
		s.then(history.WireReply, history.Wire{Label: "publish", Error: tooLarge})
	}), RefusedWithItsBatch)
	expect(t, "the event is refused by itself", tell(func(s *script) { poll(s).publish("p1", tooLarge).publish("o1", tooLarge) }), requestKeepsFailing)
}

func TestTheRelaysStatementsExplainTwoOwners(t *testing.T) {
	tell := func(statement string, write bool) *Story {
		s := newScript().place("o1")
		for _, relay := range []string{"relay.0", "relay.1"} {
			if start := (history.Wire{Label: "create table outbox", Write: true}); statement == "select outbox" {
				s.send(relay+"/postgres", history.WireRequest, start).then(history.WireReply, start)
			}
			s.send(relay+"/postgres", history.WireRequest, history.Wire{Label: statement}).then(history.WireReply, history.Wire{Label: statement, Rows: 1, Write: write})
			s.send(relay+"/broker", history.WireRequest, history.Wire{Label: "publish", Order: "o1"}).then(history.WireReply, history.Wire{Label: "publish"})
		}
		return s.tell(properties.OneOwner, "", "")
	}
	expect(t, "they read", tell("select outbox", false), "row-not-claimed")
	expect(t, "they write", tell("update outbox", true), "claim-not-exclusive")
	expect(t, "a function hides what they do", tell("select take()", false), "")
}
