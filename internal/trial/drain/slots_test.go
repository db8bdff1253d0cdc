package drain

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
)

func TestSlotsHaveConfirmed(t *testing.T) {
	before, at := postgres.Slot{RestartLSN: 10, ConfirmedFlushLSN: 69}, postgres.Slot{RestartLSN: 10, ConfirmedFlushLSN: 70}
	for _, c := range []struct {
		name string
		list []postgres.Slot
		want bool
	}{
		{"no slot yet", nil, false},
		{"there", []postgres.Slot{at}, true},
		{"behind", []postgres.Slot{before}, false},
		{"one of two behind", []postgres.Slot{at, before}, false},
		{"one that keeps nothing", []postgres.Slot{{ConfirmedFlushLSN: 69}}, true},
	} {
		if got := (&replicationSlotWait{slots: c.list}).allSlotsConfirmed(70); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
