package history

import (
	"strings"
	"testing"
	"time"
)

func TestAttemptsAreRoundsAndNotRows(t *testing.T) {
	// The letter o opens a connection to the broker, i is a poll that finds nothing, and any other is a statement on a row.
	for traffic, want := range map[string]int{"ooo": 3, "oioio": 3, "oosfffoosfff": 2, "hsfffsfffsfff": 3, "oooooos": 0} {
		a := Attempts{Instance: "relay.0"}
		for i, step := range strings.Split(traffic, "") {
			w := Wire{Link: "relay.0/postgres", What: WireReply, SQL: uint32(step[0]), Rows: 1}
			switch step {
			case "o":
				w = Wire{Link: "relay.0/broker", What: WireOpen}
			case "i":
				w.Rows = 0
			}
			a.Observe(&Event{At: time.Duration(i), Wire: &w})
			a.Observe(&Event{Wire: &Wire{Link: "app.0/postgres", What: WireReply, SQL: 1, Rows: 1}})
		}
		if got := a.Count(); got != want {
			t.Errorf("%s: %d attempts, want %d", traffic, got, want)
		}
	}
}
