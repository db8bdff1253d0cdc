package trial

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/stack"
)

func TestPast(t *testing.T) {
	before, at := stack.Slot{Restart: 10, Confirmed: 69}, stack.Slot{Restart: 10, Confirmed: 70}
	for _, c := range []struct {
		name string
		list []stack.Slot
		want bool
	}{
		{"no slot yet", nil, false},
		{"there", []stack.Slot{at}, true},
		{"behind", []stack.Slot{before}, false},
		{"one of two behind", []stack.Slot{at, before}, false},
		{"one that keeps nothing", []stack.Slot{{Confirmed: 69}}, true},
	} {
		if got := (&slotWait{slots: c.list}).past(70); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
