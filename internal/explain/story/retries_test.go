package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAttemptsAreCountedForOneEvent(t *testing.T) {
	const claim, failure, giveUp = 1, 2, 3
	update := func(s *script, order string, statement uint32) {
		reply := len(s.events) + 1
		s.commit(relayDB, order, "update outbox")
		s.events[reply].Wire.SQL, s.events[reply].Wire.Write = statement, true
	}
	for want, c := range map[string]struct{ before, after []uint32 }{
		"made 5 attempts in 4s": {nil, []uint32{failure, failure, failure, failure, failure}},
		"made 2 or 3 attempts":  {nil, []uint32{failure, failure, giveUp}},
		"made 3 attempts":       {[]uint32{claim}, []uint32{failure, claim, failure, claim, giveUp}},
		"row 4 times":           {[]uint32{claim}, []uint32{claim, claim, claim}},
		"does not try":          {[]uint32{claim}, []uint32{failure}},
	} {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"outbox"}}).place("o1").place("o2")
		for _, statement := range c.before {
			update(s, "o1", statement)
		}
		s.send(relayBroker, history.WireHeld, history.Wire{Label: "publish", Order: "o1"}).fault(faults.Cut, relayBroker)
		s.events[len(s.events)-1].Fault.Text = `cut at relay.0/broker "publish" #1 before, for 8s`
		for _, statement := range c.after {
			update(s.wait(time.Second), "o1", statement)
			update(s, "o2", statement)
		}
		s.add(history.Event{Fault: &history.Fault{What: history.FaultHealed, On: relayBroker}}).wait(time.Minute).ask(relayDB, "select outbox idle", "")
		cause := retriesRunOut
		if len(c.after) == 1 {
			cause = "row-not-taken-up"
		}
		expect(t, want, s.tell(properties.NoLostEvent, "", history.Lost), cause, want)
	}
}

func TestARelayThatOutlastsTheOutageIsNotToldToRetryLonger(t *testing.T) {
	for name, c := range map[string]struct {
		beforeLastUpdate time.Duration
		answer           string
		pending          int64
		cause, phrase    string
	}{
		"its own key makes it mark the row":  {0, "", 0, markedWithoutAck, "!Retry for as long"},
		"its own key makes it leave the row": {0, "", 1, "row-not-taken-up", "!Retry without"},
		"the last attempt fails too":         {0, "LOADING", 1, retriesRunOut, "Retry without"},
		"a cleanup takes the dead row":       {time.Minute, "", 0, markedWithoutAck, "Retry for as long"},
	} {
		s := scriptAfterRun(history.Baseline{Outbox: []string{"outbox"}}).place("o1")
		s.send(relayBroker, history.WireHeld, history.Wire{Label: "publish", Order: "o1"}).fault(faults.Cut, relayBroker)
		s.events[len(s.events)-1].Fault.Text = `cut at relay.0/broker "publish" #1 before, for 4s`
		for range 4 {
			s.wait(time.Second).commit(relayDB, "o1", "update outbox")
		}
		s.add(history.Event{Fault: &history.Fault{What: history.FaultHealed, On: relayBroker}}).ask(relayBroker, "api set idle", c.answer)
		s.wait(c.beforeLastUpdate).commit(relayDB, "o1", "update outbox").pending(c.pending).wait(time.Minute).ask(relayDB, "select outbox idle", "")
		expect(t, name, s.tell(properties.NoLostEvent, "", history.Lost), c.cause, c.phrase)
	}
}

func TestTheLearnedMarkIsKnownBesideRowsThatAreStillPending(t *testing.T) {
	const mark, failure = 1, 2
	for name, c := range map[string]struct {
		statement uint32
		pending   int64
		cause     string
	}{
		"the usual mark":                  {mark, 1, markedWithoutAck},
		"another statement":               {failure, 1, "row-not-taken-up"},
		"the same statement, and no mark": {mark, 2, "row-not-taken-up"},
	} {
		relay := history.LearnedHop{Kind: history.RelayHop, Role: faults.Relay, Marks: []uint32{mark}}
		s := scriptAfterRun(history.Baseline{Outbox: []string{"outbox"}, Hops: []history.LearnedHop{relay}}).place("o1").place("o2")
		s.send(relayBroker, history.WireHeld, history.Wire{Label: "publish", Order: "o1"}).fault(faults.Cut, relayBroker)
		reply := len(s.events) + 1
		s.commit(relayDB, "o1", "update outbox")
		s.events[reply].Wire.SQL, s.events[reply].Wire.Write = c.statement, true
		s.pending(c.pending).wait(time.Minute).ask(relayDB, "select outbox idle", "")
		expect(t, name, s.tell(properties.NoLostEvent, "", history.Lost), c.cause, "")
	}
}
