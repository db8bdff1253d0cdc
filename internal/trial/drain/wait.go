package drain

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
)

// occasion says at which point of a trial a wait happens.
type occasion uint8

const (
	// endOfSegment must prove that whatever is missing will stay missing.
	endOfSegment occasion = iota
	// betweenSteps ends after one delivery deadline, or sooner if a fault is active.
	betweenSteps
	// endOfDryRun ends after one delivery deadline, because a dry run is not judged.
	endOfDryRun
)

// Wait is one wait for the outbox. In each round it reads the ledgers and decides whether to end.
type Wait struct {
	Config
	drain    *Drain
	relays   *relays
	occasion occasion
	clock    *recorder.Stopwatch
	// Tests replace these three functions.
	refresh            func(context.Context) error
	redeliver          func(ctx context.Context, within time.Duration) error
	consumersConnected func() bool

	// emptySince is the start of an unbroken series of readings in which pending was 0, the log did not grow,
	// no publish was in flight, and the relays only made idle polls. pollsBeforeEmpty counts the polls before it.
	emptySince       time.Time
	pollsBeforeEmpty int
	// These are the values of the previous round.
	logLength int
	lastWork  time.Time
	// lastClaim is the result of [recorder.Activity.LastUnpublishedClaim] before the current reading.
	lastClaim time.Time

	consumers  consumerTimers
	prepared   preparedState
	unreadable unreadableCheck
	loggedAt   time.Time
}

func (d *Drain) newWait(o occasion) *Wait {
	return &Wait{
		Config: d.Config, drain: d, relays: d.relays, occasion: o, clock: d.Recorder.NewStopwatch(), refresh: d.Ledgers.Refresh,
		redeliver: func(ctx context.Context, within time.Duration) error { return d.Stream.ForceRedelivery(ctx, within) },
		consumersConnected: func() bool {
			return !d.Instances.Any(faults.Consumer, func(in *target.Instance) bool { return !in.IsConnected(faults.Broker) })
		},
	}
}

// Run waits, and returns the evidence on which the wait ended. complete is true if no event and no effect is
// missing, and the target has nothing left to do.
func (w *Wait) Run(ctx context.Context) (result properties.Drain, complete bool, err error) {
	var unhealthySince time.Time
	for {
		changed := w.Recorder.Changed()
		lastUnhealthy, healthy, failure := w.Health.Status()
		if failure != nil {
			return properties.Drain{}, false, failure
		}
		w.clock.BeginRound(lastUnhealthy, healthy)
		w.noteConsumersAvailable()
		if loop := w.Health.CrashLoop(); loop.GaveUp != "" {
			return properties.Drain{Basis: properties.BasisNone, Why: loop.GaveUp, Looping: loop.Instance}, false, nil
		}
		// In production the broker removes a dead member when its session times out. With the clients' defaults
		// that takes most of a minute, and waiting for it would show nothing new.
		if dead := w.Recorder.Deliveries.TakeDeadMembers(); len(dead) > 0 {
			if err := w.Stream.RemoveMembers(ctx, dead); err != nil {
				return properties.Drain{}, false, err
			}
		}
		w.lastClaim = w.Recorder.Activity.LastUnpublishedClaim() // first, so that the reading has all earlier publishes
		if err := w.refresh(ctx); err != nil {
			return properties.Drain{}, false, err
		}
		if w.isUnreadable(healthy) {
			return properties.Drain{Basis: properties.BasisNone, Why: "the manifest's rules and queries do not fit what the trial shows"}, false, nil
		}
		if err := w.forceRedelivery(ctx, lastUnhealthy, healthy || w.Health.AwaitingRedelivery.Load()); err != nil {
			return properties.Drain{}, false, err
		}
		out := properties.Drain{Polls: w.clock.HealthyPolls(), Time: w.clock.HealthyTime(), Healthy: healthy && w.relays.areUp()}
		done, err := w.decide(ctx, &out, healthy)
		if err == nil && done && w.clock.StalledInRound() {
			continue // the decision rests on facts from before the stall
		}
		if err == nil && done && w.occasion == endOfSegment {
			done, err = w.disarmFaults(lastUnhealthy)
		}
		if err != nil || done {
			missing, unapplied := w.Ledgers.Outstanding()
			return out, done && out.Basis != properties.BasisNone && missing == 0 && unapplied == 0, err
		}
		if healthy {
			unhealthySince = time.Time{}
		} else if unhealthySince.IsZero() {
			unhealthySince = w.Recorder.Now()
		}
		if w.endsEarly(out, unhealthySince) {
			out.Basis = properties.BasisNone
			return out, false, nil
		}
		// Do not throttle between two steps if the next step may have to follow a fault at once.
		if err = wait.NextPoll(ctx, changed); err == nil && w.Policy.HasFaults && (w.occasion == endOfSegment || !w.drain.HasUnfiredFault() && !w.SkipsNextWait()) {
			err = w.Ledgers.Throttle(ctx)
		}
		if err != nil {
			return out, false, err
		}
	}
}

// Record adds the result of [Wait.Run] to the history.
func (w *Wait) Record(result properties.Drain) {
	result.Hastened = w.drain.shortenedAckWait
	w.Recorder.Add(properties.Event{Kind: properties.KindDrain, Drain: &result})
	w.clock.Tick() // records a stall since the last round, which the checker must not count as waiting
}

// endsEarly reports whether a wait that proves nothing has lasted long enough.
func (w *Wait) endsEarly(out properties.Drain, unhealthySince time.Time) bool {
	// A dry run waits this long for roles that have not connected yet. Without a readiness rule the harness
	// cannot tell when they have started.
	const dryRunTimeout = 20 * time.Second
	if w.occasion == endOfSegment {
		return false
	}
	deadline := w.Policy.Deadline
	if w.occasion == endOfDryRun || !w.Policy.HasFaults {
		deadline.Time = max(deadline.Time, minStepWait)
	}
	passed := out.Time > deadline.Time && (out.Polls >= deadline.Polls || out.Time > 3*deadline.Time)
	if passed && (!w.Policy.DryRun || w.clock.Elapsed() > dryRunTimeout || w.relays.haveBegun() && w.consumersConnected()) {
		return true
	}
	return w.occasion == betweenSteps && (w.SkipsNextWait() || !unhealthySince.IsZero() && w.clock.Since(unhealthySince) > faultStepWait)
}

// disarmFaults prevents any further fault from firing, and reports whether the target has stayed healthy
// since the round began. If not, the wait must go on: a fault has fired, and its recovery must be watched.
func (w *Wait) disarmFaults(lastUnhealthy time.Time) (stayedHealthy bool, err error) {
	if err := w.Board.Next(nil); err != nil {
		return false, fmt.Errorf("disarm the faults: %w", err)
	}
	latest, _, _ := w.Health.Status()
	return latest.Equal(lastUnhealthy), nil
}
