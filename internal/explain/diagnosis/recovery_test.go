package diagnosis

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// An event that a probe has brought took as long as the harness waited, and not as long as the target would need.
func TestTheRecoveryOfAProbedRelayHasNoTime(t *testing.T) {
	const note = "An event was about 5 minutes late."
	for _, isProbed := range []bool{false, true} {
		h := []history.Event{
			{At: time.Second, Fault: &history.Fault{What: history.FaultFired, On: "relay.0"}},
			{At: 23 * time.Second, Wire: &history.Wire{Link: "relay.0/broker", What: history.WireReply, Label: "publish"}},
		}
		var j properties.Judgement
		if isProbed {
			h = append(h, history.Event{Probe: &history.Probe{Kind: history.ProbeTime}})
			j.Notes = []properties.Note{{Text: note, Outcome: properties.Late}}
		}
		var p Pace
		if p.AddRecovery(h, j); (p.Return == 0) != isProbed || strings.Contains(p.Delay, note) != isProbed || p.Stranded {
			t.Errorf("probed is %t, and the pace is %+v", isProbed, p)
		}
	}
}
