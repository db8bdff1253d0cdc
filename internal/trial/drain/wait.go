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

// trialPhase says in which phase of a trial a wait happens.
type trialPhase uint8

const (
	// endOfSegment is the last wait of a segment. This wait must prove that any missing event or effect will never
	// arrive.
	endOfSegment trialPhase = iota
	// betweenSteps is a wait between two steps of the workload. It ends after one delivery deadline, or sooner if
	// a fault is active.
	betweenSteps
	// endOfDryRun is the last wait of a dry run. It ends after one delivery deadline, because a dry run gets no
	// verdict.
	endOfDryRun
)

// Wait is a polling loop that waits for the outbox to drain. In each round, the loop reads the ledgers and decides
// whether to end.
type Wait struct {
	Config
	drain     *Drain
	relays    *relayMonitor
	phase     trialPhase
	stopwatch *recorder.Stopwatch
	// These three functions are fields so that tests can replace them.
	refreshLedgers        func(context.Context) error
	requestRedelivery     func(ctx context.Context, within time.Duration) error
	areConsumersConnected func() bool

	// outboxEmptySince is the start of the current period in which the outbox looks empty. In that period the
	// manifest's `pending` query returns 0, the broker's log does not grow, no publish is in flight, and all polls
	// are idle. idlePollsBeforeOutboxEmpty is the number of idle polls before that period.
	outboxEmptySince           time.Time
	idlePollsBeforeOutboxEmpty int
	// These two fields are kept from the previous round, to detect new messages and new work of the relays.
	previousBrokerLogLength int
	previousRelayWorkAt     time.Time
	// lastRowClaimAt is the result of [recorder.Activity.LastRowClaimBeforeFirstPublish] just before the ledgers
	// were read in this round.
	lastRowClaimAt time.Time

	consumerTimers       consumerTimers
	preparedTransactions preparedTransactionState
	lastVerdictCheck     verdictCheck
	lastDebugLogAt       time.Time
}

func (d *Drain) newWait(o trialPhase) *Wait {
	return &Wait{
		Config: d.Config, drain: d, relays: d.relays, phase: o, stopwatch: d.Recorder.NewStopwatch(), refreshLedgers: d.Ledgers.Refresh,
		requestRedelivery: func(ctx context.Context, within time.Duration) error { return d.Stream.ForceRedelivery(ctx, within) },
		areConsumersConnected: func() bool {
			return !d.Instances.AnyInstanceMatches(faults.Consumer, func(in *target.Instance) bool { return !in.IsConnected(faults.Broker) })
		},
	}
}

// Run waits until the outbox has drained or the wait must end, and returns the evidence for that decision. The
// result complete is true if no event and no effect is missing, and the target has nothing left to do.
func (w *Wait) Run(ctx context.Context) (result properties.Drain, complete bool, err error) {
	var unhealthySince time.Time
	for {
		changed := w.Recorder.Changed()
		lastUnhealthy, healthy, failure := w.Health.Status()
		if failure != nil {
			return properties.Drain{}, false, failure
		}
		w.stopwatch.BeginRound(lastUnhealthy, healthy)
		w.updateConsumersAvailableSince()
		if loop := w.Health.CrashLoop(); loop.GiveUpReason != "" {
			return properties.Drain{Basis: properties.BasisNone, Why: loop.GiveUpReason, Looping: loop.Instance}, false, nil
		}
		// In production the broker removes a dead member of a consumer group when the member's session times out.
		// With default client settings that takes almost a minute. The wait would show nothing new, so the harness
		// removes dead members immediately.
		if dead := w.Recorder.Deliveries.TakeDeadGroupMembers(); len(dead) > 0 {
			if err := w.Stream.RemoveMembers(ctx, dead); err != nil {
				return properties.Drain{}, false, err
			}
		}
		w.lastRowClaimAt = w.Recorder.Activity.LastRowClaimBeforeFirstPublish() // before the refresh, so that the ledgers include all earlier publishes
		if err := w.refreshLedgers(ctx); err != nil {
			return properties.Drain{}, false, err
		}
		if w.trialCannotBeJudged(healthy) {
			return properties.Drain{Basis: properties.BasisNone, Why: "the manifest's rules and queries do not fit what the trial shows"}, false, nil
		}
		if err := w.forceRedelivery(ctx, lastUnhealthy, healthy || w.Health.IsAwaitingRedelivery.Load()); err != nil {
			return properties.Drain{}, false, err
		}
		out := properties.Drain{Polls: w.stopwatch.IdlePollsWhileHealthy(), Time: w.stopwatch.HealthyTime(), Healthy: healthy && w.relays.areRunningAndUseProxies()}
		done, err := w.decideWhetherDone(ctx, &out, healthy)
		if err == nil && done && w.stopwatch.StalledInCurrentRound() {
			continue // the decision used data from before the stall, so decide again
		}
		if err == nil && done && w.phase == endOfSegment {
			done, err = w.disableRemainingFaults(lastUnhealthy)
		}
		if err != nil || done {
			missing, unapplied := w.Ledgers.CountMissingEventsAndEffects()
			return out, done && out.Basis != properties.BasisNone && missing == 0 && unapplied == 0, err
		}
		if healthy {
			unhealthySince = time.Time{}
		} else if unhealthySince.IsZero() {
			unhealthySince = w.Recorder.Now()
		}
		if w.shouldEndEarly(out, unhealthySince) {
			out.Basis = properties.BasisNone
			return out, false, nil
		}
		// Throttling delays the next read of the ledgers. Between two workload steps, skip that delay if the next
		// step may have to start immediately after a fault.
		if err = wait.UntilNextPoll(ctx, changed); err == nil && w.Policy.HasFaults && (w.phase == endOfSegment || !w.drain.HasUnfiredFault() && !w.ShouldSkipWaitBetweenSteps()) {
			err = w.Ledgers.DelayNextRead(ctx)
		}
		if err != nil {
			return out, false, err
		}
	}
}

// Record adds the result of [Wait.Run] to the history.
func (w *Wait) Record(result properties.Drain) {
	result.Hastened = w.drain.ackTimeoutBeforeShortening
	w.Recorder.Add(properties.Event{Kind: properties.KindDrain, Drain: &result})
	w.stopwatch.Tick() // records a stall after the last round, because the checker must not count a stall as waiting time
}

// shouldEndEarly reports whether a wait between steps, or at the end of a dry run, has lasted long enough.
func (w *Wait) shouldEndEarly(out properties.Drain, unhealthySince time.Time) bool {
	// A dry run waits this long for roles that have not connected yet. Without a readiness rule the harness
	// cannot tell when they have started.
	const dryRunTimeout = 20 * time.Second
	if w.phase == endOfSegment {
		return false
	}
	deadline := w.Policy.DeliveryDeadline
	if w.phase == endOfDryRun || !w.Policy.HasFaults {
		deadline.Time = max(deadline.Time, minStepDrainTimeout)
	}
	passed := out.Time > deadline.Time && (out.Polls >= deadline.Polls || out.Time > 3*deadline.Time)
	if passed && (!w.Policy.IsDryRun || w.stopwatch.Elapsed() > dryRunTimeout || w.relays.haveBegunWork() && w.areConsumersConnected()) {
		return true
	}
	return w.phase == betweenSteps && (w.ShouldSkipWaitBetweenSteps() || !unhealthySince.IsZero() && w.stopwatch.Since(unhealthySince) > stepDelayDuringFault)
}

// disableRemainingFaults prevents any further fault from firing, and reports whether the target has stayed healthy
// during this round. A result of false means that a fault has just fired. The wait must then continue, to observe
// the target's recovery.
func (w *Wait) disableRemainingFaults(lastUnhealthy time.Time) (stayedHealthy bool, err error) {
	if err := w.Board.ScheduleNextSegmentFaults(nil); err != nil {
		return false, fmt.Errorf("disarm the faults: %w", err)
	}
	latest, _, _ := w.Health.Status()
	return latest.Equal(lastUnhealthy), nil
}
