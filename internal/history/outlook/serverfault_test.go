package outlook

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// restartBroker lets the broker be away for a time.
func (w *world) restartBroker(text string, away time.Duration, whenBack func()) {
	record := func(what string) {
		w.add(history.Event{Fault: &history.Fault{What: what, Do: string(faults.RestartServer), On: "broker", Text: text}})
	}
	record(history.FaultFired)
	w.after(away, func() { record(history.FaultHealed); whenBack() })
}

// The deadline is 2 seconds, so a missing event is otherwise waited for 20 seconds.
func TestHowLongAnEventIsWaitedForAfterARestart(t *testing.T) {
	for name, c := range map[string]struct {
		away       time.Duration
		reconnects bool
		want       time.Duration
	}{
		"no deadline runs meanwhile":   {5 * second, true, 25 * second},
		"a client may back off":        {30 * second, true, 120 * second},
		"a client may still reconnect": {5 * second, false, 55 * second},
	} {
		w := newWorld(t, stated())
		w.place("o1")
		w.restartBroker("restart broker at clock 0s", c.away, func() {
			if c.reconnects {
				w.exchange(history.Wire{Link: relayToBroker, Label: "connect"})
			}
		})
		wantAbout(t, name+": the first probe came", w.waitForVerdict().probeAt[history.ProbeTime], c.want)
	}
}

func TestTheNextStepWaitsForARestartWithoutADowntime(t *testing.T) {
	for text, want := range map[string]time.Duration{"restart broker at clock 0s": 7 * second, "restart broker at clock 0s, for 5s": 100 * time.Millisecond} {
		w := newWorld(t, stated())
		w.place("o1")
		w.restartBroker(text, 5*second, func() {})
		wantAbout(t, text+": it went on", w.wait(Question{Purpose: ForNextStep}).took, want)
	}
}
