package wire

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// durationByKind has no entry for a hang, which takes no duration.
var durationByKind = map[faults.Kind]time.Duration{faults.Cut: time.Second, faults.Pause: time.Second}

func TestAFaultThatLeaksHasNotFired(t *testing.T) {
	for do, disable := range map[faults.Kind]func(*link){
		faults.Cut:   func(l *link) { l.activeOutageCount = 0 },
		faults.Hang:  func(l *link) { l.activeHangCount = 0 },
		faults.Pause: func(l *link) { l.instance.activePauseCount = 0 },
	} {
		t.Run(string(do), func(t *testing.T) {
			s, tr := serve(t), newTrial(t, faults.Fault{Do: do, For: durationByKind[do], At: point(t, `relay.0/broker "publish" #1 before`)})
			addr := tr.link(broker, s)
			dial(t, addr).send("publish")
			tr.wait()
			tr.Board.mu.Lock()
			disable(tr.network.linksByName[broker])
			tr.Board.mu.Unlock()
			dial(t, addr).ask("publish")
			tr.Heal(0)
			if got := tr.FaultStatuses()[0]; got.Fired() || !strings.Contains(got.NotFiredReason, "bytes during the "+string(do)) {
				t.Errorf("the status is %+v", got)
			}
		})
	}
}

func TestTrafficBeforeBesideAndAfterAFaultIsNoLeak(t *testing.T) {
	for _, do := range []faults.Kind{faults.Cut, faults.Hang, faults.Pause} {
		for _, moment := range []string{"before", "unanswered", "after"} {
			t.Run(string(do)+" "+moment, func(t *testing.T) {
				s, tr := serve(t), newTrial(t, faults.Fault{Do: do, For: durationByKind[do], At: point(t, `relay.0/broker "publish" #2 `+moment)})
				addr := tr.link(broker, s)
				dial(t, addr).send("publish", "publish", "publish") // the first is written after the fault has fired
				tr.wait()
				dial(t, addr).send("publish")
				dial(t, tr.link(relay1, s)).ask("select")
				tr.Heal(0)
				dial(t, addr).ask("publish")
				if got := tr.FaultStatuses()[0]; !got.Fired() {
					t.Errorf("the status is %+v", got)
				}
			})
		}
	}
}
