package drain

import (
	"context"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The time of a restarted consumer starts when it connects to the broker, however long the machine needs for that.
// A consumer that runs and never connects counts as one that does nothing.
func TestAConsumersTimeStartsWhenItConnects(t *testing.T) {
	const promise = 150 * time.Millisecond
	for _, test := range []struct {
		name string
		away time.Duration // since the wait began
		ends time.Duration
	}{
		{"there", 0, wait.DeadlinesUntilLoss * promise},
		{"slow to start", 20 * time.Second, 20*time.Second + wait.DeadlinesUntilLoss*promise},
		{"never there", time.Hour, history.MaxTimeToConnect + wait.DeadlinesUntilLoss*promise},
	} {
		runInFakeTime(t, test.name, func(t *testing.T) {
			for _, held := range []bool{false, true} {
				c := &clock{at: time.Unix(0, 0), step: 10 * time.Millisecond}
				l := ledger.Snapshot{
					BrokerLog: []properties.Message{{Position: 1, Order: "o1", EventID: "e1"}},
					Backlog:   []properties.Backlog{{Consumer: "kitchen"}},
				}
				ends := test.ends
				if held { // everything is applied, and what was not acknowledged may come again
					l.CommittedRows = []properties.Row{{Order: "o1"}}
					l.AppliedEffects = []properties.Effect{{EventID: "e1", Consumer: "kitchen", Count: 1}}
					l.Backlog[0].Unacked = 1
					l.LongestAckTimeout = time.Minute
					ends = test.ends - wait.DeadlinesUntilLoss*promise + 3*time.Second
				}
				d := newTestWait(t, c, l, targets.Drain{Seconds: promise.Seconds()})
				d.Ledgers.Consumers = []string{"kitchen"}
				begin := d.stopwatch.RoundStart
				d.areConsumersConnected = func() bool { return d.stopwatch.RoundStart.Sub(begin) >= test.away }
				// The relay's work does not prolong the wait.
				d.refreshLedgers = func(context.Context) error { c.at = c.at.Add(100 * time.Millisecond); return nil }
				if err := conclude(t.Context(), d); err != nil {
					t.Fatal(err)
				}
				drained, _ := recordedResult(t, d.Recorder)
				if drained.Basis != properties.BasisComplete || drained.Consumers == held || drained.Time < ends || drained.Time > ends+time.Second {
					t.Errorf("held: %t: it ended on %s, the grace spent: %t, after %v; want %v", held, drained.Basis, drained.Consumers, drained.Time, ends)
				}
			}
		})
	}
}

// A redelivery is forced once after each unhealthy period, and only if the consumer's acknowledgement timeout is
// too long for a trial.
func TestARedeliveryIsForcedOnceAfterEachFault(t *testing.T) {
	c := &clock{at: time.Unix(0, 0), step: 100 * time.Millisecond}
	l := ledger.Snapshot{Backlog: []properties.Backlog{{Consumer: "kitchen", Unacked: 1}}, LongestAckTimeout: 2 * time.Second}
	d := newTestWait(t, c, l, targets.Drain{Seconds: 1})
	d.Policy.HasFaults = true
	times := 0
	d.requestRedelivery = func(_ context.Context, within time.Duration) error {
		times++
		if within != shortAckTimeout-idleTimeBeforeForcedRedelivery {
			t.Errorf("within %v", within)
		}
		return nil
	}
	turns := func(lastUnhealthy time.Time, healthy bool) int {
		times = 0
		for range 30 {
			d.stopwatch.BeginRound(lastUnhealthy, healthy)
			if err := d.forceRedelivery(t.Context(), lastUnhealthy, healthy); err != nil {
				t.Fatal(err)
			}
		}
		return times
	}
	first, second := c.at.Add(-time.Second), c.at
	for _, step := range []struct {
		what          string
		lastUnhealthy time.Time
		healthy       bool
		unacked       int64
		wait          time.Duration
		want          int
	}{
		{"while a fault is in force", first, false, 1, 2 * time.Second, 0},
		{"with nothing delivered", first, true, 0, 2 * time.Second, 0},
		{"where the wait is short", first, true, 1, time.Second, 0},
		{"after a hurt", first, true, 1, 2 * time.Second, 1},
		{"after no other hurt", first, true, 1, 2 * time.Second, 0},
		{"after another hurt", second, true, 1, 2 * time.Second, 1},
	} {
		l.Backlog[0].Unacked, d.Ledgers.LastSnapshot.LongestAckTimeout = step.unacked, step.wait
		if got := turns(step.lastUnhealthy, step.healthy); got != step.want {
			t.Errorf("%s: hastened %d times, want %d", step.what, got, step.want)
		}
	}
	if d.drain.ackTimeoutBeforeShortening != 2*time.Second {
		t.Errorf("the history would tell of a wait of %v that was shortened", d.drain.ackTimeoutBeforeShortening)
	}
	d.Policy.UseFullAckTimeout = true
	if got := turns(c.at, true); got != 0 {
		t.Errorf("a patient trial hastened %d times", got)
	}
}
