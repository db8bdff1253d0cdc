package outlook

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestATrialThatWaitsInRealTimeDoesWithoutTheMove(t *testing.T) {
	for role, wantMoves := range map[faults.Role]int{faults.Relay: 0, faults.Consumer: 1} {
		waits := unstated()
		waits.RealTime = history.RealWait{Role: role, For: 5 * time.Minute}
		w := owingAnEvent(t, waits, 1)
		w.leaseEndsAfter(4 * time.Minute)
		w.after(4*time.Minute, func() { w.deliver("o1"); w.pending(0) })
		if r := w.waitForVerdict(); !r.IsComplete || len(r.Moves) != wantMoves {
			t.Errorf("with a wait for the %s: complete is %t, with the moves %+v", role, r.IsComplete, r.Moves)
		}
	}
}

func TestNoTrialWaitsForALeaseOfHalfAnHour(t *testing.T) {
	for lease, canWait := range map[time.Duration]bool{5 * time.Minute: true, 30 * time.Minute: false} {
		w := owingAnEvent(t, unstated(), 1)
		w.leaseEndsAfter(lease)
		if moves := w.waitForVerdict().Moves; len(moves) != 1 || !moves[0].Missing[Item{Order: "o1"}] || (moves[0].WaitUntilArrival > 5*time.Minute) != canWait {
			t.Errorf("a lease of %v gives the moves %+v", lease, moves)
		}
	}
}

func TestATimeThatWasNotMovedIsWaitedForOrNamed(t *testing.T) {
	const column, never, unknown = "outbox.meta", time.Duration(0), history.Delivery("")
	for name, c := range map[string]struct {
		due, comesAfter time.Duration
		pending         int64
		want            history.Delivery
	}{
		"it comes when it is due":         {3 * time.Minute, 200 * second, 1, history.Late},
		"it does not come when it is due": {3 * time.Minute, never, 1, history.Lost},
		"it is due tomorrow":              {24 * time.Hour, never, 0, unknown},
		"a lease ends within the wait":    {0, 4 * time.Minute, 1, history.Late},
		"a lease may be longer":           {0, never, 1, unknown},
		"the row is no longer pending":    {0, never, 0, history.Lost},
	} {
		w := owingAnEvent(t, unstated(), c.pending)
		w.timeProbe.Unmoved = []history.UnmovedTime{{Column: column, Due: c.due}}
		w.react[history.ProbeOrder] = func() { w.deliver(extraEvent) }
		if c.comesAfter != never {
			w.after(c.comesAfter, func() { w.deliver("o1"); w.pending(0) })
		}
		r, got := w.waitForVerdict(), unknown
		if len(r.Delays) > 0 {
			got = r.Delays[0].Outcome
		}
		if got != c.want || strings.Contains(r.Why, column) != (c.want == unknown) {
			t.Errorf("%s: the outcome is %q (%s), want %q", name, got, r.Why, c.want)
		}
	}
}
