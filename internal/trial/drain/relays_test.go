package drain

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// A second replica that connects to the broker only for an event would hold every wait up for five seconds.
func TestARelayHasBegunWithoutTheBrokerWhenItFindsNothing(t *testing.T) {
	used, connecting, unused := wire.LinkState{CompletedRequestsByLabel: map[string]int{"connect": 1}}, wire.LinkState{Readable: 1}, wire.LinkState{}
	for _, c := range []struct {
		name             string
		postgres, broker wire.LinkState
		polled, want     bool
	}{
		{"both links", used, used, false, true},
		{"it found nothing", used, unused, true, true},
		{"it has not looked, or has found something", used, unused, false, false},
		{"it is connecting to the broker", used, connecting, true, false},
		{"it is connecting to Postgres", connecting, used, false, false},
	} {
		if got := relayHasBegunWork(c.postgres, c.broker, c.polled); got != c.want {
			t.Errorf("%s: %t, want %t", c.name, got, c.want)
		}
	}
}

// A relay that shows no polls and leaves its row pending may still be about to work. A short delivery deadline
// must not end the wait.
func TestSilenceTakesItsTimeToTell(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one := int64(1)
		c := &clock{at: time.Unix(0, 0), step: 10 * time.Millisecond}
		d := newTestWait(t, c, ledger.Snapshot{
			CommittedRows:  []properties.Row{{Order: "o1"}},
			BrokerLog:      []properties.Message{{Position: 1, Order: "o1", EventID: "e1"}},
			AppliedEffects: []properties.Effect{{EventID: "e1", Consumer: roles.ConsumerName, Count: 1}},
			Backlog:        []properties.Backlog{{Consumer: roles.ConsumerName}},
			PendingCount:   &one,
		}, targets.Drain{Polls: 3, Seconds: 0.2})
		d.refreshLedgers = func(context.Context) error { c.at = c.at.Add(100 * time.Millisecond); return nil }
		if err := conclude(t.Context(), d); err != nil {
			t.Fatal(err)
		}
		if drained, _ := recordedResult(t, d.Recorder); drained.Basis != properties.BasisComplete || drained.Time < history.MinTimeWithoutTraffic {
			t.Errorf("it ended on %s after %v; want %s after %v", drained.Basis, drained.Time, properties.BasisComplete, history.MinTimeWithoutTraffic)
		}
	})
}

// A missing event is not lost while the relay is starting, or is waiting in an interrupted handshake. The wait for
// a relay that never connects has a limit.
func TestARelayThatComesIsWaitedFor(t *testing.T) {
	const promise = 500 * time.Millisecond
	relay := faults.Instance{Role: "relay"}
	opens := wire.Observation{Link: faults.Link{Instance: relay, Server: faults.Postgres}, ConnID: 1, Kind: properties.WireOpen}
	answered := wire.Observation{Link: faults.Link{Instance: relay, Server: faults.Broker}, ConnID: 1, Kind: properties.WireReply, Label: "connect"}
	for _, c := range []struct {
		name        string
		parted      bool          // it started, and its connection to the broker was cut
		after       time.Duration // when the relay connects; 0 if it never does
		least, most time.Duration
	}{
		{"it connects", false, 20 * time.Second, 25 * time.Second, 30 * time.Second},
		{"it never does", false, 0, history.MaxTimeToConnect + wait.DeadlinesUntilLoss*promise, history.MaxTimeToConnect + 2*wait.DeadlinesUntilLoss*promise},
		{"it is answered again", true, 20 * time.Second, 25 * time.Second, 30 * time.Second},
		{"it never is", true, 0, history.MaxTimeToConnect + wait.DeadlinesUntilLoss*promise, history.MaxTimeToConnect + 2*wait.DeadlinesUntilLoss*promise},
	} {
		runInFakeTime(t, c.name, func(t *testing.T) {
			now := &clock{at: time.Unix(0, 0), step: time.Millisecond}
			d := newTestWait(t, now, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Seconds: promise.Seconds()})
			d.Recorder.Add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: relay.String(), What: "started"}})
			comes := opens
			if c.parted {
				comes = answered
				d.Recorder.Observe(opens)
				for _, what := range []string{"fired", "healed"} {
					d.Recorder.Add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: what, On: answered.Link.String(), Do: string(faults.Cut)}})
				}
			}
			begin, came := now.at, false
			d.refreshLedgers = func(context.Context) error {
				now.at = now.at.Add(500 * time.Millisecond)
				if c.after > 0 && !came && now.at.Sub(begin) > c.after {
					came = true
					d.Recorder.Observe(comes)
				}
				return nil
			}
			if err := conclude(t.Context(), d); err != nil {
				t.Fatal(err)
			}
			drained, _ := recordedResult(t, d.Recorder)
			if drained.Basis != properties.BasisPromise || drained.Time < c.least || drained.Time > c.most {
				t.Errorf("it ended on %s after %v; want %s after %v to %v", drained.Basis, drained.Time, properties.BasisPromise, c.least, c.most)
			}
		})
	}
}

// The checker measures a silence by the relay's own pauses, so the wait must do the same.
func TestASilenceIsMeasuredByTheRelaysPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for pause, want := range map[time.Duration]time.Duration{10 * time.Millisecond: history.MinTimeWithoutTraffic, 500 * time.Millisecond: 15 * time.Second} {
			now := &clock{at: time.Unix(0, 0), step: time.Millisecond}
			d := newTestWait(t, now, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Polls: 3, Seconds: 0.2})
			for range 2 {
				now.at = now.at.Add(pause)
				d.Recorder.Add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Link: "relay.0/postgres", What: properties.WireReply, Label: "select outbox idle"}})
			}
			d.refreshLedgers = func(context.Context) error { now.at = now.at.Add(500 * time.Millisecond); return nil }
			if err := conclude(t.Context(), d); err != nil {
				t.Fatal(err)
			}
			if drained, _ := recordedResult(t, d.Recorder); drained.Basis != properties.BasisPromise || drained.Time < want || drained.Time > want+2*time.Second {
				t.Errorf("with pauses of %v it ended on %s after %v, want %v", pause, drained.Basis, drained.Time, want)
			}
		}
	})
}

// relaySends makes a relay publish, or find a row with any other statement.
func relaySends(rec *recorder.Recorder, replica int, labels ...string) {
	for _, label := range labels {
		link := faults.Link{Instance: faults.Instance{Role: "relay", Index: replica}, Server: faults.Postgres}
		if label == "publish" {
			link.Server = faults.Broker
		}
		rec.Observe(wire.Observation{Link: link, Kind: properties.WireReply, Label: label, Event: frame.Event{Rows: 1}})
	}
}

// If nothing is missing, a standby that repeats one statement does not prolong the wait. If the standby keeps
// claiming rows, the wait ends without evidence.
func TestAWaitWithEverythingThereEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for reborn, want := range map[bool]properties.Basis{false: properties.BasisComplete, true: properties.BasisNone} {
			c := &clock{at: time.Unix(0, 0), step: 100 * time.Millisecond}
			d := newTestWait(t, c, ledger.Snapshot{}, targets.Drain{Seconds: 5})
			relaySends(d.Recorder, 0, "select 1", "publish")
			d.refreshLedgers = func(context.Context) error {
				if reborn {
					for range 2 { // the second start of an instance is a restart
						d.Recorder.Add(properties.Event{Kind: properties.KindProcess, Process: &properties.Process{Instance: "relay.1", What: history.ProcessStarted}})
					}
				}
				relaySends(d.Recorder, 1, "select 1")
				return nil
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			drained, complete, err := d.Run(ctx)
			doubted := slices.ContainsFunc(d.Recorder.History(), func(e properties.Event) bool { return strings.Contains(e.Problem, "did not become idle") })
			if cancel(); err != nil || drained.Basis != want || complete == reborn || doubted != reborn {
				t.Errorf("the wait ends on %q, want %q; complete: %t: %q, %v", drained.Basis, want, complete, drained.Why, err)
			}
		}
	})
}

// Without a pending query, the trial waits one delivery deadline for the lease of an unmarked event to expire.
func TestTheEndWaitsForAnUnmarkedEvent(t *testing.T) {
	zero := int64(0)
	for _, c := range []struct {
		name    string
		owed    bool
		pending *int64
		least   time.Duration
		most    time.Duration
	}{
		{"nothing", false, nil, 0, 2 * time.Second},
		{"something", true, nil, 12 * time.Second, 14 * time.Second},
		{"something, and pending says that it is marked", true, &zero, 0, 2 * time.Second},
	} {
		runInFakeTime(t, c.name, func(t *testing.T) {
			clk := &clock{at: time.Unix(0, 0), step: 200 * time.Millisecond}
			d := newTestWait(t, clk, ledger.Snapshot{
				CommittedRows:  []properties.Row{{Order: "o1"}},
				BrokerLog:      []properties.Message{{Position: 1, Order: "o1", EventID: "e1"}},
				AppliedEffects: []properties.Effect{{EventID: "e1", Consumer: "kitchen", Count: 1}},
				Backlog:        []properties.Backlog{{Consumer: "kitchen"}},
				PendingCount:   c.pending,
			}, targets.Drain{Polls: 3, Seconds: 12})
			d.Ledgers.Consumers = []string{"kitchen"}
			if c.owed { // a fault hits a relay after it has published
				link := faults.Relay.Instance(0).To(faults.Broker)
				d.Recorder.Observe(wire.Observation{Link: link, Kind: properties.WireRequest, Label: "publish", Event: frame.Event{Message: &frame.Message{}}})
				d.Recorder.Add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: history.FaultFired, On: link.String()}})
			}
			if err := conclude(t.Context(), d); err != nil {
				t.Fatal(err)
			}
			drained, _ := recordedResult(t, d.Recorder)
			if drained.Basis != properties.BasisComplete || drained.Time < c.least || drained.Time > c.most {
				t.Errorf("it ended on %s after %v; want complete after %v to %v", drained.Basis, drained.Time, c.least, c.most)
			}
		})
	}
}

// After a fault on a relay the workload places the next order at once. The relay should find that order when it
// resumes, or miss its notification.
func TestTheNextOrderComesWhileARelayIsAway(t *testing.T) {
	relay := faults.Instance{Role: targets.RoleRelay}
	link := faults.Link{Instance: relay, Server: faults.Postgres}
	one := scenario.Step{Place: &scenario.Order{Order: "o1"}}
	aborted := scenario.Step{Abort: &scenario.Order{Order: "x1"}}
	for _, c := range []struct {
		name  string
		fired wire.FiredFault
		since []scenario.Step // begun after the fault
		waits bool
	}{
		{"killed", wire.FiredFault{Fault: faults.Fault{Do: faults.Kill}, Instance: relay}, nil, false},
		{"cut off", wire.FiredFault{Fault: faults.Fault{Do: faults.Cut}, Instance: relay, Link: link}, nil, false},
		{"killed, and only an abort came", wire.FiredFault{Fault: faults.Fault{Do: faults.Kill}, Instance: relay}, []scenario.Step{aborted}, false},
		{"killed, and an order came", wire.FiredFault{Fault: faults.Fault{Do: faults.Kill}, Instance: relay}, []scenario.Step{one}, true},
		{"kept waiting", wire.FiredFault{Fault: faults.Fault{Do: faults.Hold}, Instance: relay, Link: link}, nil, true},
		{"another role was killed", wire.FiredFault{Fault: faults.Fault{Do: faults.Kill}, Instance: faults.Instance{Role: targets.RoleConsumer}}, nil, true},
	} {
		runInFakeTime(t, c.name, func(t *testing.T) {
			now := &clock{at: time.Unix(0, 0), step: time.Millisecond}
			d := newTestWait(t, now, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Seconds: 2})
			var progress workload.Progress
			d.phase, d.ShouldSkipWaitBetweenSteps = betweenSteps, progress.ShouldSkipNextWait
			progress.BeginSegment([]scenario.Step{one, aborted, one, one})
			progress.BeginStep(one)
			n := nemesis.New(nemesis.Config{Health: d.Health, Recorder: d.Recorder, WorkloadProgress: &progress})
			n.OnFaultFired(c.fired)
			n.OnHoldReleased(c.fired)
			for _, step := range c.since {
				progress.BeginStep(step)
			}
			begin := now.at
			d.refreshLedgers = func(context.Context) error { now.at = now.at.Add(100 * time.Millisecond); return nil }
			if _, _, err := d.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			if waits := now.at.Sub(begin) > time.Second; waits != c.waits {
				t.Errorf("the next order came after %v", now.at.Sub(begin))
			}
		})
	}
}
