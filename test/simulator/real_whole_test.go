//go:build whole

package simulator

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func init() { *outboxCount = 2000 }

// A draw for the real clock is within the limits of both, so ten of those run on both. Every second draw has a bug.
func TestThirtyDrawsGetTheSameVerdictFromTheRealProgram(t *testing.T) {
	const draws, onBothClocks = 30, 10
	for seed := range draws {
		fits := func(d draw) bool {
			return d.Machine.HasRealClock == (seed < onBothClocks) && (d.Bug == NoBug) == (seed%2 == 0)
		}
		d := rapid.Custom(drawRun).Filter(fits).Example(1000 * seed) // an example that does not fit takes the next seeds
		drawByClock := map[string]draw{}
		if d.Machine.HasRealClock {
			drawByClock["real"], d.Machine.HasRealClock = d, false
		}
		drawByClock["skipping"] = d
		for clock, d := range drawByClock {
			t.Run(fmt.Sprintf("%d,%s,%s", seed, d.Bug, clock), func(t *testing.T) {
				t.Parallel()
				compareWithRealProgram(t, d)
			})
		}
	}
}

func TestARealProgramIsNotFreedFromALeaseThatItRenews(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		lease       Lease
		period, ttl time.Duration
	}{
		"key":       {LeaseInRedis, 2 * s, 5 * s},
		"row":       {LeaseInRow, 60 * s, 180 * s},
		"heartbeat": {LeaseByHeartbeat, 10 * s, 30 * s},
	} {
		for _, bug := range []Bug{RenewsForEver, NoBug} {
			t.Run(name+","+string(bug), func(t *testing.T) {
				t.Parallel()
				d := ordinaryDraw()
				d.Bug, d.Lease, d.Renewal, d.LeaseTime, d.CellSeed = bug, c.lease, c.period, c.ttl, 1
				compareWithRealProgram(t, d)
			})
		}
	}
}

// Only the clock ends a timer in memory. A job that takes longer on a slow machine must not take that time from the target.
func TestAConsumerThatWasBusyOnceStillGetsItsHourlyTimer(t *testing.T) {
	for _, bug := range []Bug{NeverReclaims, NoBug} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			d := ordinaryDraw()
			d.Bug, d.Broker, d.Redelivery, d.Machine.BusyTime = bug, brokers.Redis, time.Hour, 6*time.Second
			d.HasOneOrder, d.OnlyCell = true, `kill at consumer.0/broker "deliver" #1 before`
			compareWithRealProgram(t, d)
		})
	}
}

// With -histories, this test writes the histories that package properties stores.
func TestEachOutcomeOfTheRealProgram(t *testing.T) {
	withLease := func(d *draw) { d.Lease, d.LeaseTime = LeaseInRow, 10*time.Minute }
	for name, change := range map[string]func(*draw){
		"late-on-the-clock-that-skips": withLease,
		"late-on-the-real-clock":       func(d *draw) { withLease(d); d.Machine.HasRealClock = true },
		"lease-never-ends":             func(d *draw) { withLease(d); d.Bug = LeaseNeverEnds },
		"outbox-row-apart":             func(d *draw) { d.Bug = OutboxRowApart },
		"job-after-commit":             func(d *draw) { d.Bug, d.HasOneOrder = JobAfterCommit, true },
		"gives-up":                     func(d *draw) { d.Bug, d.Attempts = GivesUp, 3 },
		"loop-ends-on-error":           func(d *draw) { d.Bug = LoopEndsOnError },
		"acks-before-effect":           func(d *draw) { d.Bug = AcksBeforeEffect },
		"resends-with-new-ids":         func(d *draw) { d.Bug = ResendsWithNewIDs },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := ordinaryDraw()
			d.CellSeed = 1
			change(&d)
			compareWithRealProgram(t, d)
		})
	}
}
