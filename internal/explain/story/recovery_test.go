package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestARelayThatOnlyListensNeedsAPoll(t *testing.T) {
	woken := func(s *script) *Story {
		return s.wait(20*time.Second).probeWithOrder(faults.Relay, "o2").publish("o1", "").tell(properties.NoStall, "", history.Stalled)
	}
	after := func(first string) *script {
		return newScript().ask(relayDB, first, "").ask(relayDB, "select outbox idle", "").place("o1")
	}
	expect(t, "no fault", woken(after("listen")), "no-fallback-poll")
	expect(t, "no listen", woken(after("set")), "")
	expect(t, "a cut", woken(after("listen").fault(faults.Cut, relayBroker)), "stopped-for-good", "only when it is notified", "!polling loop")
	listensAgain := after("listen").fault(faults.Cut, relayDB).ask(relayDB, "listen", "").wait(time.Minute)
	expect(t, "a cut and a new listen", listensAgain.tell(properties.NoLostEvent, "", history.Lost), "stopped-for-good", "not listening when the row committed", "!never queries")
	looks := after("listen").fault(faults.Cut, relayDB).ask(relayDB, "listen", "").ask(relayDB, "select outbox idle", "").wait(time.Minute)
	expect(t, "a look after the new listen", looks.tell(properties.NoLostEvent, "", history.Lost), "stopped-for-good", "!only when it is notified")
	expect(t, "a cut and no listen", woken(after("set").fault(faults.Cut, relayBroker)), "stopped-for-good", "until the next order", "!never queries")
}

func TestARelayThatStaysBlocked(t *testing.T) {
	polls := func(s *script) { s.ask(relayDB, "select outbox", "") }
	publishes := func(s *script) { s.send(relayBroker, history.WireRequest, history.Wire{Label: "publish"}) }
	tell := func(with string, round func(*script)) *Story {
		s := newScript().place("o1").fireRefusal(relayBroker, "publish", with)
		publishes(s)
		s.add(history.Event{Fault: &history.Fault{What: history.FaultHealed, On: relayBroker}})
		return s.repeat(round).restart(faults.Relay).publish("o1", "").tell(properties.NoStall, "", history.Stalled)
	}
	expect(t, "it only polls", tell("blocked", polls), "blocked-for-good")
	expect(t, "it publishes after the block", tell("blocked", publishes), "")
	expect(t, "another refusal", tell("nack", polls), "")
}

func TestALoopThatEndsBesideOtherWork(t *testing.T) {
	for cause, round := range map[string]func(*script){
		"publishing-stopped": func(s *script) { s.ask(relayDB, "select outbox", "") },
		"": func(s *script) {
			s.ask(relayDB, "select outbox", "").send(relayBroker, history.WireOneWay, history.Wire{Label: "publish"})
		},
	} {
		s := newScript().place("o1").fault(faults.Cut, relayBroker).repeat(round).restart(faults.Relay).publish("o1", "")
		expect(t, cause, s.tell(properties.NoStall, "", history.Stalled), cause)
	}
}

func TestACleanupThatDeletesAPendingRow(t *testing.T) {
	for cause, pending := range map[string]int64{"deleted-unpublished": 1, "": 0} {
		s := newScript().place("o1").commit(relayDB, "o1", "update outbox").fault(faults.Kill, relayBroker).pending(pending).commit(relayDB, "", "delete outbox").pending(0)
		expect(t, cause, s.tell(properties.NoLostEvent, "", history.Lost), cause)
	}
}

func TestACleanupDuringAProbeIsNotTheMark(t *testing.T) {
	for cause, pending := range map[string]int64{"deleted-unpublished": 1, "marked-before-publish": 0} {
		s := newScript().place("o1").commit(relayDB, "o1", "update outbox").fault(faults.Kill, relayBroker).pending(pending)
		s.moveTime(faults.Relay).commit(relayDB, "o1", "delete outbox").pending(0)
		expect(t, cause, s.tell(properties.NoLostEvent, "", history.Lost), cause)
	}
}

func TestALockThatOutlivesItsProcess(t *testing.T) {
	for cause, later := range map[string]string{"lock-never-released": "update locks idle", "": "update locks"} {
		s := newScript().place("o1").send(relayDB, history.WireRequest, history.Wire{Label: "update locks"}).then(history.WireReply, history.Wire{Write: true})
		s.ask(relayDB, "select outbox", "").fault(faults.Kill, relayBroker).repeat(func(s *script) { s.ask(relayDB, later, "") })
		expect(t, cause, s.tell(properties.NoLostEvent, "", history.Stuck), cause)
	}
}

func TestAFailedTaskOfKafkaConnect(t *testing.T) {
	stalled := func(failure string) *Story {
		s := newScript().place("o1").fault(faults.Cut, relayDB).wait(20*time.Second).probeWithOrder(faults.Relay, "o2")
		s.probe(history.Probe{Kind: history.ProbeRestart, Role: faults.Relay})
		s.add(history.Event{Process: &history.Process{Instance: "relay.0", What: history.ProcessKilled, TaskFailure: failure}})
		return s.start("relay.0").publish("o1", "").publish("o2", "").tell(properties.NoStall, "", history.Stalled)
	}
	expect(t, "FAILED", stalled("ConnectException: broken"), taskFailed, "The worker reports: ConnectException: broken")
	expect(t, "running", stalled(""), stoppedForGood)
}

func TestTheOnlyUpdateOfARoutesRelayIsItsMark(t *testing.T) {
	for cause, laterMarks := range map[string][]uint32{markedBeforePublish: nil, "": {7}} {
		s := newScript().call("o1").commit(appDB, "o1", "insert orders", "insert outbox").answer("o1", history.OK).seeCommitted("o1")
		s.commit(relayDB, "o1", "update outbox").fault(faults.Kill, relayDB)
		trial := s.events[0].Trial
		trial.Route, trial.Baseline = "POST /alarms", &history.Baseline{Hops: []history.LearnedHop{{Kind: history.RelayHop, Role: faults.Relay, Marks: laterMarks}}}
		expect(t, cause, s.tell(properties.NoLostEvent, "", history.Lost), cause)
	}
}
