// Package drain waits until the outbox has drained, or until there is evidence that it never will. It holds
// all decisions about when to stop waiting for an event or an effect. It records the evidence and judges nothing.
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
	// quietTime is for a relay that does not poll, such as one that listens for notifications. If nothing is
	// missing and its links were silent for this long, it counts as idle. This never fails a target.
	quietTime = 150 * time.Millisecond
	// minStepWait is the minimum time that a fault-free step gets to drain, so that a busy machine does not
	// change the order of a recording. No verdict depends on it.
	minStepWait = 3 * time.Second
	// faultStepWait is how long the workload waits between two steps while a fault is active.
	faultStepWait = 100 * time.Millisecond
	// minBudget is the minimum for the total time of one wait. A wait that exceeds its budget has no evidence,
	// and the verdict is unknown. The budget has room for [history.AbsentMost] and ten delivery deadlines.
	minBudget = 90 * time.Second
)

// Config is what a [Drain] needs.
type Config struct {
	Policy wait.Policy
	// Publisher is the role that takes events from the outbox to the broker. This package calls it the relay.
	Publisher faults.Role
	// ConnectsOnDemand is true if the broker's clients connect only when they have something to send.
	ConnectsOnDemand bool
	// ApplyDelay is how long after its acknowledgement the consumers applied an event in the fault-free run. It is 0
	// unless they apply events from an inbox table.
	ApplyDelay time.Duration
	// IsUnreadable may be nil. Otherwise it reports whether the history so far already shows that the trial
	// cannot be judged. For idle and resting, see notes.Observations.
	IsUnreadable func(events []properties.Event, idle, resting bool) bool
	// SkipsNextWait reports whether the workload wants to place its next order at once.
	SkipsNextWait func() bool

	Board       *wire.Board
	Stream      broker.Stream
	Instances   *target.Group
	Health      *nemesis.Health
	Recorder    *recorder.Recorder
	Ledgers     *ledger.Reader
	Connections *connections.Monitor
	Log         *slog.Logger
}

// Drain starts the waits of one trial, and holds the state that lasts from one wait to the next.
type Drain struct {
	Config
	// Overdue is true while an event or an effect has been missing for longer than the delivery deadline.
	// It is the only field that another goroutine may read.
	Overdue atomic.Bool
	// Unreadable is true once the trial is known to be impossible to judge. Every wait then ends at once.
	Unreadable bool

	relays *relays
	// shortenedAckWait is the longest acknowledgement timeout that a forced redelivery has cut short.
	shortenedAckWait time.Duration
}

// New returns the drain of one trial.
func New(c Config) *Drain {
	return &Drain{Config: c, relays: &relays{
		role: c.Publisher, connectsOnDemand: c.ConnectsOnDemand, instances: c.Instances, rec: c.Recorder, usage: map[faults.Instance]*processorUsage{},
	}}
}

// HasUnfiredFault reports whether an armed fault is still waiting for its point.
func (d *Drain) HasUnfiredFault() bool {
	return slices.ContainsFunc(d.Board.Faults(), func(s wire.Status) bool { return !s.Fired() })
}

// BetweenSteps waits between two steps of the workload. It reports whether the remaining steps are pointless,
// because the trial cannot be judged.
func (d *Drain) BetweenSteps(ctx context.Context) (giveUp bool, err error) {
	_, _, err = d.newWait(betweenSteps).Run(ctx)
	return d.Unreadable, err
}

// NewFinalWait returns the wait for the end of a segment, or of the whole trial.
func (d *Drain) NewFinalWait() *Wait {
	if d.Policy.DryRun {
		return d.newWait(endOfDryRun)
	}
	return d.newWait(endOfSegment)
}

// AwaitEvent waits until the order's event is published and the relay has moved on. It also returns when
// the relay has polled many times without publishing the event: a relay may correctly wait for older
// transactions to end. blockedByCaller reports that the relay cannot continue until the caller does.
func (d *Drain) AwaitEvent(ctx context.Context, order string, blockedByCaller func() bool) error {
	// A relay that has published an event more often than this will go on until the caller continues.
	const maxCopies = 10
	deadline, last := d.Policy.Deadline, &d.Ledgers.Last
	begin, pollsBefore := time.Now(), d.Recorder.Activity.Tally().IdlePolls
	timeout := max(history.MinSilence, d.Policy.LossTimeout())
	return d.Recorder.Until(ctx, func() (bool, error) {
		if err := d.Ledgers.Refresh(ctx); err != nil {
			return false, err
		}
		tally := d.Recorder.Activity.Tally()
		copies, polls := 0, tally.IdlePolls-pollsBefore
		for _, m := range last.Log {
			if m.Order != "" && d.Ledgers.Token(m.Order) == order {
				copies++
			}
		}
		// If a fault has prevented the order's commit, there is no event to wait for.
		notCommitted := copies == 0 && !last.Committed.Has(order) && d.Health.AnyFaultFired() && polls > deadline.Polls
		movedOn := tally.IdlePollsSinceWork > 0 || time.Since(tally.LastExchange) > quietTime
		_, healthy, failure := d.Health.Status()
		polledEnough := polls > 3*deadline.Polls && time.Since(begin) > deadline.Time
		faultActive := !healthy && time.Since(begin) > faultStepWait
		return d.Health.CrashLoop().GaveUp != "" || blockedByCaller() || copies > 0 && movedOn || copies > maxCopies ||
			notCommitted || polledEnough || faultActive || time.Since(begin) > timeout, failure
	})
}

// AwaitFirstPoll waits until the relays have polled the empty outbox. So every recording shows their start
// without any order, however fast the machine is. The wait is short for a relay that never connects, or
// that never finishes a poll.
func (d *Drain) AwaitFirstPoll(ctx context.Context) error {
	const pollTimeout, connectTimeout = time.Second, 5 * time.Second
	if len(d.Instances.WithRole(d.Publisher)) == 0 {
		return nil
	}
	end, connected := time.Now().Add(connectTimeout), false
	return d.Recorder.Until(ctx, func() (bool, error) {
		if d.IsUnreadable != nil {
			d.relays.restingTime() // starts the measurement that a later wait reads
		}
		tally := d.Recorder.Activity.Tally()
		if tally.Seen && !connected {
			end, connected = time.Now().Add(pollTimeout), true
		}
		return tally.IdlePolls > 0 || connected && time.Since(tally.LastExchange) > quietTime || time.Now().After(end), nil
	})
}
