package drain

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// clock advances by a step each time it is read. It can also simulate stalls of the harness.
type clock struct {
	at    time.Time
	step  time.Duration
	reads int
	// The clock stalls for the time still before reading number stop, which counts from 1. If every is set, it
	// stalls again after that many readings.
	still       time.Duration
	stop, every int
	resumed     time.Time // when the last stall ended
}

func (c *clock) read() time.Time {
	c.reads++
	c.at = c.at.Add(c.step)
	if c.stop > 0 && (c.reads == c.stop || c.every > 0 && c.reads > c.stop && (c.reads-c.stop)%c.every == 0) {
		c.at = c.at.Add(c.still)
		c.resumed = c.at
	}
	return c.at
}

// newTestWait returns a wait whose ledgers always hold the reading, for a relay that has polled once.
func newTestWait(t *testing.T, c *clock, reading ledger.Snapshot, deadline targets.Drain) *Wait {
	t.Helper()
	group, err := target.NewGroup(t.Context(), targets.App{})
	if err != nil {
		t.Fatal(err)
	}
	group.Board = wire.New(wire.Options{})
	t.Cleanup(func() {
		if err := group.Board.Close(); err != nil {
			t.Error(err)
		}
	})
	events, err := manifest.CompileEvent(targets.EventRules{Order: "body:$.order", ID: "header:Event-Id"})
	if err != nil {
		t.Fatal(err)
	}
	rec := recorder.New(events, nil, faults.Relay, c.read)
	ledgers := ledger.NewReader(ledger.Config{OrderFinder: manifest.NewOrderFinder([]string{"o1"}), Consumers: []string{roles.ConsumerName}})
	ledgers.LastSnapshot = reading
	health := nemesis.NewHealth(rec, group, func(err error) error { return err })
	rec.Observe(wire.Observation{Link: faults.Relay.Instance(0).To(faults.Postgres), Kind: properties.WireReply, Event: frame.Event{Idle: true}})
	w := New(Config{
		Policy: wait.Policy{DeliveryDeadline: history.Promise{Polls: deadline.Polls, Time: deadline.Time()}}, PublisherRole: faults.Relay,
		Board: group.Board, Instances: group, Health: health, Recorder: rec, Ledgers: ledgers, Log: slog.New(slog.DiscardHandler),
	}).NewFinalWait()
	w.refreshLedgers = func(context.Context) error { return nil }
	return w
}

// runInFakeTime runs a subtest in which the sleeps between two rounds of a wait take no real time.
func runInFakeTime(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// conclude runs the wait and records its result.
func conclude(ctx context.Context, w *Wait) error {
	result, _, err := w.Run(ctx)
	if err == nil {
		w.Record(result)
	}
	return err
}

// recordedResult returns how the wait ended, and how much of its time the checker will count.
func recordedResult(t *testing.T, rec *recorder.Recorder) (drained *properties.Drain, counted time.Duration) {
	t.Helper()
	events := rec.History()
	var stalls []properties.Stall
	var at time.Duration
	for _, e := range events {
		switch e.Kind {
		case properties.KindStall:
			stalls = append(stalls, *e.Stall)
		case properties.KindDrain:
			drained, at = e.Drain, e.At
		}
	}
	if drained == nil {
		t.Fatal("the wait did not end")
	}
	return drained, min(drained.Time, history.ElapsedSinceLastStall(stalls, at-drained.Time, at))
}

// A missing event is lost after ten delivery deadlines without a stall, wherever in the wait the harness stalls.
func TestNoStallCountsTowardTheDeadline(t *testing.T) {
	zero := int64(0)
	row := []properties.Row{{Order: "o1"}}
	tests := []struct {
		name    string
		reading ledger.Snapshot
		drain   targets.Drain
		basis   properties.Basis
		takes   time.Duration
		again   bool // the trial is a recheck
	}{
		{"by the promise", ledger.Snapshot{CommittedRows: row}, targets.Drain{Seconds: 0.3}, properties.BasisPromise, 3 * time.Second, false},
		{"by the silence of the relay", ledger.Snapshot{CommittedRows: row}, targets.Drain{Polls: 3, Seconds: 0.3}, properties.BasisPromise, history.MinTimeWithoutTraffic, false},
		{"by pending", ledger.Snapshot{CommittedRows: row, PendingCount: &zero}, targets.Drain{Seconds: 1.5 * wait.RecheckTimeoutDivisor}, properties.BasisPendingZero, 1500 * time.Millisecond, true},
		{"by pending the first time", ledger.Snapshot{CommittedRows: row, PendingCount: &zero}, targets.Drain{Polls: 1 << 20, Seconds: 0.3}, properties.BasisPendingZero, 3 * time.Second, false},
		{"the grace of the consumers", ledger.Snapshot{
			BrokerLog: []properties.Message{{Position: 1, Order: "o1", EventID: "e1"}},
			Backlog:   []properties.Backlog{{Consumer: "kitchen"}},
		}, targets.Drain{Seconds: 0.15}, properties.BasisComplete, 1500 * time.Millisecond, false},
	}
	for _, test := range tests {
		runInFakeTime(t, test.name, func(t *testing.T) {
			for stop := 0; ; stop++ {
				c := &clock{at: time.Unix(0, 0), step: 600 * time.Millisecond, still: time.Minute, stop: stop}
				d := newTestWait(t, c, test.reading, test.drain)
				d.Policy.IsRecheck = test.again
				if err := conclude(t.Context(), d); err != nil {
					t.Fatal(err)
				}
				drained, counted := recordedResult(t, d.Recorder)
				told := fmt.Sprintf("standing still before reading %d of %d: %s after %v, of which %v counts", stop, c.reads, drained.Basis, drained.Time, counted)
				if drained.Basis != test.basis || drained.Time < test.takes || drained.Time > test.takes+4*c.step {
					t.Errorf("%s; want %s after %v", told, test.basis, test.takes)
				}
				if awake := c.at.Sub(c.resumed); stop > 0 && stop <= c.reads && counted > awake {
					t.Errorf("%s; the harness has been awake for %v", told, awake)
				}
				if stop > c.reads {
					return // the wait ended before the stall
				}
			}
		})
	}
}

// A wait ends even on a machine that keeps stalling.
func TestAWaitEndsThoughItStandsStillAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for every := 1; every < 4; every++ {
			c := &clock{at: time.Unix(0, 0), step: time.Millisecond, still: 3 * time.Second, stop: 1, every: every}
			d := newTestWait(t, c, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Polls: 3, Seconds: 2})
			if err := conclude(t.Context(), d); err != nil {
				t.Fatal(err)
			}
			drained, _ := recordedResult(t, d.Recorder)
			if drained.Basis != properties.BasisNone || drained.Why == "" {
				t.Errorf("standing still every %d readings: %s: %s", every, drained.Basis, drained.Why)
			}
		}
	})
}

// If a relay polls too seldom to prove a loss within the budget, the reason says which setting to change.
func TestARelayThatPollsSeldomIsToldSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for polls, want := range map[int]string{1000: "lower drain.polls", 1: ""} {
			c := &clock{at: time.Unix(0, 0), step: 100 * time.Millisecond}
			d := newTestWait(t, c, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Polls: polls, Seconds: 2})
			d.refreshLedgers = func(context.Context) error {
				relay := faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres}
				d.Recorder.Observe(wire.Observation{Link: relay, Kind: properties.WireReply, Label: "select outbox idle", Event: frame.Event{Idle: true}})
				return nil
			}
			drained, _, err := d.Run(t.Context())
			if err != nil || !strings.HasSuffix(drained.Why, want) || (drained.Basis == properties.BasisPromise) != (want == "") {
				t.Errorf("with %d polls promised the wait ends on %q: %q, %v", polls, drained.Basis, drained.Why, err)
			}
		}
	})
}

// The checker finds all polls on which the wait has ended, even if its last round was slow.
func TestTheRulesSeeAllRoundsOfAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &clock{at: time.Unix(0, 0), step: time.Millisecond}
		d := newTestWait(t, c, ledger.Snapshot{CommittedRows: []properties.Row{{Order: "o1"}}}, targets.Drain{Polls: 1, Seconds: 0.01})
		d.refreshLedgers = func(context.Context) error {
			d.Recorder.Observe(wire.Observation{Link: faults.Link{Instance: faults.Instance{Role: "relay"}, Server: faults.Postgres}, Kind: properties.WireReply, Label: "select outbox"})
			c.at = c.at.Add(100 * time.Millisecond)
			return nil
		}
		drained, _, err := d.Run(t.Context())
		c.at = c.at.Add(history.StallThreshold / 2)
		h := d.Recorder.History()
		end := c.at.Sub(d.Recorder.StartTime)
		if rounds := history.CountPolls(h, faults.Relay, end-drained.Time, end); err != nil || drained.Basis != properties.BasisPromise || rounds < wait.DeadlinesUntilLoss {
			t.Errorf("the wait ended on %q, and the rules count %d rounds: %v", drained.Basis, rounds, err)
		}
	})
}
