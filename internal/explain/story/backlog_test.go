package story

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// backlogOf returns a script in which a bulk step has placed the orders o1, o2 and so on.
func backlogOf(orders int) *script {
	s := newScript()
	s.events[0].Trial.Waits = &history.Waits{HasBulk: true}
	for i := range orders {
		s.place(fmt.Sprint("o", i+1))
	}
	s.waitBegan = s.now
	return s
}

func (s *script) times(n int, round func()) *script {
	for range n {
		round()
		s.wait(time.Second)
	}
	return s
}

func TestAPollThatOutgrowsItsTimeout(t *testing.T) {
	const timeout = "57014: canceling statement due to statement timeout"
	for name, c := range map[string]struct {
		orders int
		poll   func(s *script)
		want   string
	}{
		"the server's timeout": {30, func(s *script) { s.ask(relayDB, "select outbox", timeout) }, "poll-outgrows-timeout"},
		"the client's timeout": {30, func(s *script) { s.send(relayDB, history.WireRequest, history.Wire{Label: "select outbox"}) }, "poll-outgrows-timeout"},
		"no backlog":           {3, func(s *script) { s.ask(relayDB, "select outbox", timeout) }, requestKeepsFailing},
		"another error":        {30, func(s *script) { s.ask(relayDB, "select outbox", "42703: no such column") }, requestKeepsFailing},
		"some polls end":       {30, func(s *script) { s.ask(relayDB, "select outbox", timeout).ask(relayDB, "select outbox", "") }, ""},
	} {
		s := backlogOf(c.orders)
		expect(t, name, s.times(5, func() { c.poll(s) }).tell(properties.NoLostEvent, "", history.Stuck), c.want)
	}
}

func TestABundleThatIsTooLarge(t *testing.T) {
	const tooLarge = "10054: message size exceeds maximum allowed"
	for name, c := range map[string]struct {
		more          []history.Carried
		failure, want string
	}{
		"a message with two events": {[]history.Carried{{Order: "o2"}}, tooLarge, "bundle-too-large"},
		"a batch of SQS":            {nil, "BatchRequestTooLong", "bundle-too-large"},
		"one event":                 {nil, tooLarge, requestKeepsFailing},
		"another error":             {[]history.Carried{{Order: "o2"}}, "nack", requestKeepsFailing},
	} {
		s := backlogOf(2)
		s.times(5, func() {
			s.send(relayBroker, history.WireRequest, history.Wire{Label: "publish", Order: "o1", More: c.more})
			s.then(history.WireReply, history.Wire{Label: "publish", Error: c.failure})
		})
		expect(t, name, s.tell(properties.NoLostEvent, "", history.Stuck), c.want)
	}
}

func TestACleanupInAnotherRole(t *testing.T) {
	for table, want := range map[string]string{"outbox": "deleted-by-cleanup", "seen": ""} {
		s := backlogOf(1).fault(faults.Kill, "relay.0")
		s.add(history.Event{Fault: &history.Fault{Index: 1, What: history.FaultFired, Do: string(faults.Elapse), On: "postgres", Text: "elapse 168h0m0s"}})
		s.commit(consumerDB, "", "delete "+table).pending(0).start("relay.0").ask(relayDB, "select outbox idle", "")
		expect(t, table, s.tell(properties.NoLostEvent, "", history.Lost), want, "as if 168h had passed")
	}
}

func TestCatchUp(t *testing.T) {
	play := func(orders int) *script {
		s := newScript().place("early").publish("early", "").fault(faults.Cut, relayBroker)
		for i := range orders {
			s.place(fmt.Sprint("o", i+1))
		}
		s.publish("o1", "nack").add(history.Event{Fault: &history.Fault{What: history.FaultHealed, Do: string(faults.Cut), On: relayBroker}})
		for i := range orders {
			s.wait(90*time.Millisecond).publish(fmt.Sprint("o", i+1), "") // a publish takes three events of 10 ms
			s.now -= 20 * time.Millisecond
		}
		return s.wait(time.Minute).publish("o1", "").place("later").publish("later", "")
	}
	if got, want := CatchUpOf(play(30).events), (CatchUp{Events: 30, Seconds: 3, PerSecond: 10}); got == nil || *got != want {
		t.Errorf("the catch-up is %v, want %v", got, want)
	}
	if got := CatchUpOf(play(minBacklog - 1).events); got != nil {
		t.Errorf("a few events have the catch-up %v", got)
	}
	if got := CatchUpOf(play(30).restart(faults.Relay).events); got != nil {
		t.Errorf("a relay that needed a probe has the catch-up %v", got)
	}
}
