// Package drain waits until the outbox has drained, or until there is evidence that it will never drain. This
// package makes all decisions about when to stop waiting for an event or an effect. It records the evidence, and
// leaves the verdict to the property checker.
package drain

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// relayIdleTime is how long a relay must have no traffic before it counts as idle, if no event is missing. The
	// value matters for a relay that does not poll, such as one that listens for notifications. No target fails
	// because of this timeout.
	relayIdleTime = 150 * time.Millisecond
	// minStepDrainTimeout is the minimum timeout for the outbox to drain after a step of a fault-free trial. The
	// minimum prevents a busy machine from changing the order of exchanges in a recorded run. No verdict depends
	// on the value.
	minStepDrainTimeout = 3 * time.Second
	// stepDelayDuringFault is how long the workload waits between two steps while a fault is active.
	stepDelayDuringFault = 100 * time.Millisecond
	// minOverallTimeout is the lower limit for the overall timeout of one wait. If the overall timeout expires, the
	// verdict is unknown. That timeout is long enough for [history.MaxTimeToConnect] plus ten delivery deadlines.
	minOverallTimeout = 90 * time.Second
)

// Config holds the settings and dependencies of a [Drain].
type Config struct {
	Policy wait.Policy
	// PublisherRole is the role that takes events from the outbox to the broker. This package calls it the relay.
	PublisherRole faults.Role
	// BrokerClientsConnectOnDemand is true if the broker's clients connect only when they have something to send.
	BrokerClientsConnectOnDemand bool
	// ConsumerApplyDelay is the time between a consumer's acknowledgement of an event and the event's effect, as measured
	// in the fault-free run. The delay is 0 unless the consumers apply events from an inbox table.
	ConsumerApplyDelay time.Duration
	// CannotBeJudged reports whether the history so far already shows that the trial cannot get a verdict. The
	// function may be nil. The parameters idle and resting have the same meaning as the fields RelaysAreIdle and
	// RelaysIdleWithoutConnecting of notes.Observations.
	CannotBeJudged func(events []properties.Event, idle, resting bool) bool
	// ShouldSkipWaitBetweenSteps reports whether the workload wants to place its next order at once.
	ShouldSkipWaitBetweenSteps func() bool

	Board       *wire.Board
	Stream      broker.Stream
	Instances   *target.Group
	Health      *nemesis.Health
	Recorder    *recorder.Recorder
	Ledgers     *ledger.Reader
	Connections *connections.Monitor
	Log         *slog.Logger
}

// Drain creates each [Wait] of one trial, and holds the state that these waits share.
type Drain struct {
	Config
	// IsDeliveryOverdue is true while an event or an effect has been missing for longer than the delivery deadline. Other
	// goroutines may read this field, but no other field.
	IsDeliveryOverdue atomic.Bool
	// IsVerdictImpossible is true once it is clear that the trial cannot get a verdict. Every wait then ends immediately.
	IsVerdictImpossible bool

	relays *relayMonitor
	// ackTimeoutBeforeShortening is the longest acknowledgement timeout that a forced redelivery has cut short.
	ackTimeoutBeforeShortening time.Duration
}

// New returns the [Drain] for one trial.
func New(c Config) *Drain {
	return &Drain{Config: c, relays: &relayMonitor{
		role: c.PublisherRole, connectsToBrokerOnDemand: c.BrokerClientsConnectOnDemand, instances: c.Instances, recorder: c.Recorder, cpuUsageByInstance: map[faults.Instance]*cpuUsage{},
	}}
}

// HasUnfiredFault reports whether a scheduled fault has not fired yet.
func (d *Drain) HasUnfiredFault() bool {
	return slices.ContainsFunc(d.Board.FaultStatuses(), func(s wire.Status) bool { return !s.Fired() })
}

// WaitBetweenSteps waits for the outbox between two steps of the workload. It returns true if the remaining steps
// should be skipped because the trial cannot get a verdict.
func (d *Drain) WaitBetweenSteps(ctx context.Context) (giveUp bool, err error) {
	_, _, err = d.newWait(betweenSteps).Run(ctx)
	return d.IsVerdictImpossible, err
}

// NewFinalWait returns the wait for the end of a segment, or of the whole trial.
func (d *Drain) NewFinalWait() *Wait {
	if d.Policy.IsDryRun {
		return d.newWait(endOfDryRun)
	}
	return d.newWait(endOfSegment)
}

// AwaitEvent waits until the order's event is published and the relay is idle again. It also returns when the
// relay has polled many times without publishing the event, because a correct relay may wait for older
// transactions to end. The function blockedByCaller reports whether the relay is waiting for the caller, which
// also ends the wait.
func (d *Drain) AwaitEvent(ctx context.Context, order string, blockedByCaller func() bool) error {
	// A relay that has published one event more than maxCopies times will probably keep publishing it, so the wait
	// ends.
	const maxCopies = 10
	deadline, last := d.Policy.DeliveryDeadline, &d.Ledgers.LastSnapshot
	begin, pollsBefore := time.Now(), d.Recorder.Activity.RelayStats().IdlePolls
	timeout := max(history.MinTimeWithoutTraffic, d.Policy.LostEventTimeout())
	return d.Recorder.PollUntil(ctx, func() (bool, error) {
		if err := d.Ledgers.Refresh(ctx); err != nil {
			return false, err
		}
		tally := d.Recorder.Activity.RelayStats()
		copies, polls := 0, tally.IdlePolls-pollsBefore
		for _, m := range last.BrokerLog {
			if m.Order != "" && d.Ledgers.OrderToken(m.Order) == order {
				copies++
			}
		}
		// If a fault has prevented the order's commit, there is no event to wait for.
		notCommitted := copies == 0 && !last.CommittedRows.HasOrder(order) && d.Health.AnyFaultFired() && polls > deadline.Polls
		movedOn := tally.IdlePollsSinceWork > 0 || time.Since(tally.LastExchangeAt) > relayIdleTime
		_, healthy, failure := d.Health.Status()
		polledEnough := polls > 3*deadline.Polls && time.Since(begin) > deadline.Time
		faultActive := !healthy && time.Since(begin) > stepDelayDuringFault
		return d.Health.CrashLoop().GiveUpReason != "" || blockedByCaller() || copies > 0 && movedOn || copies > maxCopies ||
			notCommitted || polledEnough || faultActive || time.Since(begin) > timeout, failure
	})
}

// AwaitFirstPoll waits until the relays have polled the empty outbox. Every recorded run then shows the relays
// starting before the first order, on a fast machine and on a slow one. The wait times out after a few seconds if
// a relay never connects or never finishes a poll.
func (d *Drain) AwaitFirstPoll(ctx context.Context) error {
	const pollTimeout, connectTimeout = time.Second, 5 * time.Second
	if len(d.Instances.WithRole(d.PublisherRole)) == 0 {
		return nil
	}
	end, connected := time.Now().Add(connectTimeout), false
	return d.Recorder.PollUntil(ctx, func() (bool, error) {
		if d.CannotBeJudged != nil {
			d.relays.idleTimeBeforeConnecting() // takes the first sample of CPU usage, which a later wait needs
		}
		tally := d.Recorder.Activity.RelayStats()
		if tally.HasAnyExchange && !connected {
			end, connected = time.Now().Add(pollTimeout), true
		}
		return tally.IdlePolls > 0 || connected && time.Since(tally.LastExchangeAt) > relayIdleTime || time.Now().After(end), nil
	})
}
