package story

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func (s *script) restartBroker(notice string) *script {
	s.fault(faults.RestartServer, "broker").send(relayBroker, history.WireClose, history.Wire{Notice: notice})
	return s.read(history.Ledger{Name: history.LedgerRestart, Restart: &history.Restart{Server: faults.Broker}})
}

func TestARelayThatStopsAfterTheRestartOfAServer(t *testing.T) {
	revived := func(s *script) *Story {
		return s.wait(20*time.Second).restart(faults.Relay).publish("o1", "").tell(properties.NoStall, "", history.Stalled)
	}
	placed := func() *script { return newScript().place("o1") }
	expect(t, "a notice", revived(placed().restartBroker("320 CONNECTION_FORCED")), "stopped-after-restart", "320 CONNECTION_FORCED", "the broker was shut down in order")
	expect(t, "no notice", revived(placed().restartBroker("")), "stopped-after-restart", "!announced")
	expect(t, "it goes on publishing", revived(placed().restartBroker("").send(relayBroker, history.WireOneWay, history.Wire{Label: "publish"})), "")
}

func TestASubscriptionThatIsNotMadeAgain(t *testing.T) {
	listed := history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Consumer: "billing"}}}
	for cause, after := range map[string]history.Ledger{"not-made-again": {Name: history.LedgerBroker}, "": listed} {
		s := newScript().read(listed).restartBroker("").read(after).place("o1").publish("o1", "").wait(20 * time.Second)
		expect(t, cause, s.tell(properties.AppliedOnce, "billing", history.Lost), cause)
	}
}
