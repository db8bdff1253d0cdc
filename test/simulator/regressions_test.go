package simulator

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

func ordinaryDraw() draw {
	return draw{Outbox: Outbox{
		Bug: NoBug, Outputs: OnlyRow, Broker: brokers.NATS, Poll: time.Second, MaxBackoff: time.Second, Batch: 100, Lease: NoLease, Redelivery: 30 * time.Second,
		HasPendingQuery: true, Machine: Machine{Latency: time.Millisecond, StartTime: 200 * time.Millisecond},
	}}
}

func (d *draw) pollEvery(pause time.Duration) { d.Poll, d.MaxBackoff = pause, pause }

// Each of these outboxes, or its correct twin, has had a wrong verdict or none. The twin gets all cells of its plan.
func TestSimulatedOutboxesThatOnceGotAWrongVerdict(t *testing.T) {
	for _, c := range []struct {
		name   string
		bug    Bug
		isReal bool
		change func(*draw)
	}{
		{"twenty attempts beside a heartbeat", GivesUp, true, func(d *draw) {
			d.pollEvery(1500 * time.Millisecond)
			d.Attempts, d.Background.Heartbeat = 20, 10*time.Second
		}},
		{"a consumer reclaims every half hour", NeverReclaims, false, func(d *draw) { d.Broker, d.Redelivery = brokers.Redis, 30*time.Minute }},
		{"a consumer reclaims every five real minutes", NeverReclaims, true, func(d *draw) { d.Broker, d.Redelivery = brokers.Redis, 5*time.Minute }},
		{"only a reclaimed entry is a duplicate", NoDeduplication, true, func(d *draw) { d.Broker, d.HasOneOrder = brokers.Redis, true }},
		{"a lock and a cache in Redis", LeaseNeverEnds, true, func(d *draw) {
			d.Lease, d.LeaseTime, d.Background.CacheTime = LeaseInRedis, 10*time.Minute, 30*time.Minute
		}},
		{"a lock that expires in the broker", LeaseNeverEnds, false, func(d *draw) { d.Lease, d.LeaseTime = LeaseInBroker, time.Minute }},
		{"a slow poll behind a locked row", LeaseNeverEnds, true, func(d *draw) {
			d.pollEvery(time.Minute)
			d.Batch, d.Lease, d.LeaseTime, d.Machine.StartTime = 1, LeaseInBroker, 2*time.Minute, 20*time.Second
		}},
		{"a slow relay's copies after the last event", ResendsWithNewIDs, true, func(d *draw) { d.pollEvery(30 * time.Second); d.HasOneOrder = true }},
		{"a consumer backs off for minutes", ConsumerGivesUp, false, func(d *draw) { d.Broker, d.Attempts, d.RetryPause = brokers.Redis, 10, time.Hour }},
		{"a consumer's outage behind a slow poll", ConsumerGivesUp, false, func(d *draw) {
			d.pollEvery(5 * time.Minute)
			d.Broker, d.Attempts, d.RetryPause = brokers.Redis, 2, time.Second
		}},
		{"an effect that follows a late acknowledgement", AcksBeforeEffect, true, func(d *draw) {
			d.pollEvery(5 * time.Second)
			d.Broker, d.Redelivery, d.Machine.StartTime = brokers.Redis, 5*time.Minute, 5*time.Second
		}},
		{"a worker without a job", JobAfterCommit, false, func(d *draw) { d.HasOneOrder = true }},
		{"copies with new ids", ResendsWithNewIDs, false, func(*draw) {}},
		{"one row every ten minutes", LoopEndsOnError, false, func(d *draw) { d.pollEvery(10 * time.Minute); d.Batch = 1 }},
		{"a slow poll beside a heartbeat", LoopEndsOnError, true, func(d *draw) {
			d.pollEvery(time.Minute)
			d.Batch, d.HasPendingQuery, d.Background.Heartbeat = 2, false, time.Second
		}},
		{"a renewed key", RenewsForEver, false, func(d *draw) { d.Lease, d.LeaseTime, d.Renewal = LeaseInRedis, 30*time.Second, 10*time.Second }},
		{"a key that is renewed once in half an hour", RenewsForEver, false, func(d *draw) { d.Lease, d.LeaseTime, d.Renewal = LeaseInRedis, time.Hour, 30*time.Minute }},
		{"a renewed lease in a row", RenewsForEver, false, func(d *draw) { d.Lease, d.LeaseTime, d.Renewal = LeaseInRow, 5*time.Second, 2*time.Second }},
		{"a heartbeat in a row", RenewsForEver, false, func(d *draw) { d.Lease, d.LeaseTime, d.Renewal = LeaseByHeartbeat, 2*time.Minute, time.Minute }},
		{"a renewed lease in a row, on the real clock", RenewsForEver, true, func(d *draw) { d.Lease, d.LeaseTime, d.Renewal = LeaseInRow, time.Minute, 5*time.Second }},
		{"a slowly renewed lease in a row, on the real clock", RenewsForEver, true, func(d *draw) {
			d.Lease, d.LeaseTime, d.Renewal = LeaseInRow, 3*time.Minute, time.Minute
		}},
		{"a slow heartbeat, on the real clock", RenewsForEver, true, func(d *draw) {
			d.Lease, d.LeaseTime, d.Renewal = LeaseByHeartbeat, 90*time.Second, 30*time.Second
		}},
		{"a slow poll after a moved lease", LeaseNeverEnds, true, func(d *draw) {
			d.pollEvery(30 * time.Second)
			d.Lease, d.LeaseTime, d.HasOneOrder = LeaseInRow, 30*time.Minute, true
		}},
	} {
		for bug, want := range map[Bug]properties.Verdict{c.bug: properties.Fail, NoBug: properties.Pass} {
			d := ordinaryDraw()
			d.Bug, d.Machine.HasRealClock = bug, c.isReal
			c.change(&d)
			if v, err := d.simulate(t.Context(), t.TempDir(), nil); err != nil || v.Verdict != want || d.whyWrong(v) != "" {
				t.Errorf("%s, with the bug %s: the verdict is %+v (%v), want %s", c.name, bug, v, err, want)
			}
		}
	}
}

// The restarted relay sends the extra order's event at once, and frees the dead loop's claim only later.
func TestASimulatedStallBehindAClaimIsNoLoss(t *testing.T) {
	d := ordinaryDraw()
	d.pollEvery(50 * time.Millisecond)
	d.Bug, d.Lease, d.LeaseTime, d.HasPendingQuery = LoopEndsOnError, LeaseInMemory, 30*time.Second, false
	d.HasOneOrder, d.UsesScheduler, d.Machine = true, true, Machine{HasRealClock: true, Latency: time.Millisecond, StartTime: 5 * time.Second}
	if v, err := d.simulate(t.Context(), t.TempDir(), nil); err != nil || v.Verdict != properties.Fail || d.whyWrong(v) != "" {
		t.Errorf("the verdict is %+v (%v), want a stall", v, err)
	}
}

// The heartbeat puts the first pass in doubt. A forced redelivery in the repeat would leave the relay too little time for its poll.
func TestASimulatedPassBesideAHeartbeatIsConfirmed(t *testing.T) {
	d := ordinaryDraw()
	d.pollEvery(10 * time.Minute)
	d.Batch, d.Lease, d.LeaseTime, d.Redelivery, d.CellSeed = 1, LeaseInBroker, 5*time.Second, 20*time.Second, 77
	d.Background.Heartbeat, d.Machine = 1500*time.Millisecond, Machine{Latency: 5 * time.Millisecond, StartTime: 20 * time.Second}
	if v, err := d.simulate(t.Context(), t.TempDir(), nil); err != nil || v.Verdict != properties.Pass {
		t.Errorf("the verdict is %+v (%v), want a pass", v, err)
	}
}

// The extra order's event overtakes the locked row at the next poll. A restart before that poll would free both.
func TestTheOutcomeDoesNotDependOnWhenASlowRelayPolls(t *testing.T) {
	const s = time.Second
	for _, poll := range []time.Duration{20 * s, 45 * s, 60 * s, 70 * s, 200 * s, 600 * s} {
		for batch, want := range map[int]string{100: properties.NoLostEvent, 1: properties.NoStall} {
			d := ordinaryDraw()
			d.pollEvery(poll)
			d.Bug, d.Batch, d.Lease, d.LeaseTime, d.Renewal = RenewsForEver, batch, LeaseInRedis, time.Minute, 10*s
			if v, err := d.simulate(t.Context(), t.TempDir(), nil); err != nil || !slices.Equal(v.Violated, []string{want}) {
				t.Errorf("%d rows every %v: got %+v (%v), want %s", batch, poll, v, err, want)
			}
		}
	}
}
