package gate

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAMessageForAConsumerThatIsDownWaitsOnEitherClock(t *testing.T) {
	for killed, want := range map[string]int{"consumer.0": 0, "relay.0": 1} {
		timers := RealTimers([]history.Event{
			{Fault: &history.Fault{What: history.FaultFired, Do: "kill", On: killed}},
			{Ledger: &history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{{Unacked: 1}}, AckTimeout: time.Minute}},
			{Clock: &history.ClockSkip{By: time.Hour, IsUncounted: true}},
		})
		if len(timers) != want {
			t.Errorf("while %s is down, the timers are %v, want %d", killed, timers, want)
		}
	}
}
