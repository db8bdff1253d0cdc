package record

import (
	"testing"
	"time"
)

func TestOnlyASlowServerDuringTheRequestsCostsAStart(t *testing.T) {
	for _, c := range []struct {
		took                   time.Duration
		isStarted, isRestarted bool
	}{{10 * time.Second, true, true}, {10 * time.Millisecond, true, false}, {10 * time.Second, false, false}} {
		end := offerEnd{seen: newActivity()}
		end.seen.arePortsKnown.Store(c.isStarted)
		if end.noteWait("The service spoke to Kafka.", c.took); (end.whyRestart != "") != c.isRestarted {
			t.Errorf("%+v: the reason for a restart is %q", c, end.whyRestart)
		}
	}
}
