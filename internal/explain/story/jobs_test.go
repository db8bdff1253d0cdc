package story

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// stopLater fires a stop whose signal comes a second later.
func (s *script) stopLater(link string) *script {
	s.fault(faults.Stop, link).events[len(s.events)-1].Fault.Text = fmt.Sprintf(`stop at %s "commit" #1 after, later by 1s`, link)
	return s
}

func TestAJobThatIsGivenUpAtShutdown(t *testing.T) {
	const givenUp = "given-up-at-shutdown"
	lost := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Lost) }
	claimed := func() *script {
		return newScriptWithHandlers().place("o1").commit(relayDB, "o1", "update outbox").stopLater(relayDB)
	}
	expect(t, "marked after the signal", lost(claimed().wait(time.Second).mark()), givenUp, "was told to stop 1s later")
	expect(t, "marked before the signal", lost(claimed().mark()), "")

	unapplied := func(s *script) *Story {
		s.read(history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: "billing"}}})
		return s.tell(properties.AppliedOnce, "billing", history.Lost)
	}
	delivered := func() *script {
		return newScript().place("o1").publish("o1", "").deliver("o1").stopLater(consumerBroker)
	}
	expect(t, "acknowledged after the signal", unapplied(delivered().wait(time.Second).settle("ack")), givenUp)
	expect(t, "acknowledged before the signal", unapplied(delivered().settle("ack")), ackBeforeEffect)
}

// orderForJob places an order without an outbox row, and lets the app change it after the answer. The app polls the table.
func orderForJob(polled string) *script {
	s := newScript()
	s.events[0].Trial.Baseline = &history.Baseline{Outbox: []string{"outbox"}}
	s.ask(appDB, "select "+polled+" idle", "").ask(relayDB, "select outbox idle", "")
	return s.call("o1").commit(appDB, "o1", "insert orders").answer("o1", history.OK).seeCommitted("o1").commit(appDB, "o1", "update orders")
}

func TestAnEventIsNotOnlyInMemoryIfAWorkerPollsItsRow(t *testing.T) {
	for polled, want := range map[string]bool{"orders": false, "settings": true} {
		s := orderForJob(polled).fault(faults.Kill, "app.0")
		s.events[0].Trial.Unstored = []string{"done"}
		for _, e := range s.events {
			if e.Call != nil {
				e.Call.Operation = &history.Operation{Name: history.OpPlace, Order: "o1", Events: []string{"done"}}
			}
		}
		if cause := s.tell(properties.NoLostEvent, "", history.Lost).Cause; (cause != nil && cause.Name == noOutboxRow) != want {
			t.Errorf("with a poll of %s, the cause is %+v", polled, cause)
		}
	}
}

func TestAJobThatGivesUpIsNotBlamedOnTheRequest(t *testing.T) {
	for polled, want := range map[string]string{"orders": "job-ends-without-event", "settings": noOutboxRow} {
		s := orderForJob(polled).fault(faults.Cut, appDB).commit(appDB, "o1", "update orders")
		expect(t, "the app polls "+polled, s.tell(properties.NoLostEvent, "", history.Lost), want)
	}
}

func TestAJobOnTheRowOfTheOrderIsAHopOfItsOwn(t *testing.T) {
	for polled, want := range map[string]string{"orders": "[app relay relay]", "settings": "[app relay]"} {
		s := orderForJob(polled).commit(appDB, "o1", "update orders", "insert outbox")
		s.ask(relayDB, "select outbox", "").publish("o1", "").mark().read(history.Ledger{Name: history.LedgerCommits, Final: true, Commits: s.commits})
		var kinds []history.HopKind
		for _, hop := range eventpath.Hops(eventpath.NewFinder(history.NewView(s.events)).Of("o1")) {
			kinds = append(kinds, hop.Kind)
		}
		if got := fmt.Sprint(kinds); got != want {
			t.Errorf("the app polls %s: the hops are %s, want %s", polled, got, want)
		}
	}
}
