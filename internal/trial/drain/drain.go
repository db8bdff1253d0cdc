// Package drain waits for the outbox. It reads the ledgers, asks package outlook what to do, and does that: it keeps
// waiting, probes a role, or stops. It has no rule of its own about how long to wait.
package drain

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/trial/skipper"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// Config holds the settings and dependencies of a [Drain].
type Config struct {
	Limits outlook.Limits
	// PublisherRole is the role that takes events from the outbox to the broker.
	PublisherRole faults.Role
	// CannotBeJudged reports whether the history so far already shows that the trial cannot get a verdict. The
	// function may be nil.
	CannotBeJudged func(events []properties.Event, relaysAreIdle bool) bool
	// ShouldSkipWaitBetweenSteps reports whether the workload wants to place its next order at once.
	ShouldSkipWaitBetweenSteps func() bool
	// ShortensWaitsAt reports whether the rest of the trial should wait as a recheck does.
	ShortensWaitsAt func(outlook.Outlook) bool
	// Probe carries out the probe that the outlook calls for, and records it.
	Probe func(context.Context, outlook.Outlook) error
	// ReadLeases prepares the probes. It is called in each round in which something is missing.
	ReadLeases func(context.Context) error
	// OnWait is told why an overdue event is still waited for, and for how long at most. The function may be nil.
	OnWait func(why string, left time.Duration)
	// OnWork is told what remains of a backlog that shrinks, and how long that will probably take. The function may be nil.
	OnWork func(what string, left time.Duration)

	Board       *wire.Board
	Stream      broker.Stream
	Instances   *target.Group
	Health      *nemesis.Health
	Recorder    *recorder.Recorder
	Ledgers     *ledger.Reader
	Connections *connections.Monitor
	Skipper     *skipper.Skipper // may be nil
	Log         *slog.Logger
}

// Drain runs the waits of one trial.
type Drain struct {
	Config
	// IsDeliveryOverdue is true while an event or an effect has been missing for longer than the delivery deadline. Other
	// goroutines may read this field, but no other field.
	IsDeliveryOverdue atomic.Bool
	// IsVerdictImpossible is true once it is clear that the trial cannot get a verdict. Every wait then ends immediately.
	IsVerdictImpossible bool
	// WasEventPassedOver is true once an outlook has had [outlook.Outlook.IsPassedOver].
	WasEventPassedOver bool
	// HasSeemedLost is true once an outlook has had [outlook.Outlook.SeemsLost].
	HasSeemedLost bool

	transactions      transactionWatch
	lastVerdictCheck  verdictCheck
	lastReportAt      time.Time
	lastReportOnClock time.Duration
	estimate          estimate
	// isProvingViolation is true once a probe has placed an order or has restarted a role.
	isProvingViolation bool
}

// New returns the [Drain] for one trial.
func New(c Config) *Drain { return &Drain{Config: c, lastReportAt: time.Now()} }

// HasUnfiredFault reports whether a scheduled fault has not fired yet.
func (d *Drain) HasUnfiredFault() bool {
	return slices.ContainsFunc(d.Board.FaultStatuses(), func(s wire.Status) bool { return !s.Fired() })
}

// WaitBetweenSteps waits for the outbox between two steps of the workload. It returns true if the remaining steps
// should be skipped because the trial cannot get a verdict.
func (d *Drain) WaitBetweenSteps(ctx context.Context) (giveUp bool, err error) {
	step := outlook.Wait
	err = d.Recorder.PollUntil(ctx, func() (bool, error) {
		step = recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) outlook.Step { return f.Pace().NextStepByTraffic(now) })
		return step != outlook.Wait, nil
	})
	if err == nil && step == outlook.GiveUp {
		_, err = d.wait(ctx, outlook.ForNextStep)
	}
	return d.IsVerdictImpossible, err
}

// WaitAtEnd waits at the end of a segment, or of the whole trial. It returns the record of the wait. The result
// complete is true if every event and effect has come without an extra order or a restart.
func (d *Drain) WaitAtEnd(ctx context.Context) (record properties.Drain, complete bool, err error) {
	purpose := outlook.ForVerdict
	if d.Limits.DryRun {
		purpose = outlook.ForDryRun
	}
	o, err := d.wait(ctx, purpose)
	if err == nil && o.Step == outlook.GiveUp && o.Drain.Looping == "" && !d.IsVerdictImpossible {
		o.Drain.Why += d.Instances.DescribeProblems()
		if purpose == outlook.ForVerdict && !o.IsAnythingMissing {
			d.Recorder.AddProblem(o.Drain.Why) // the ledgers are complete, so the trial would pass without this problem
		}
	}
	return o.Drain, o.IsComplete, err
}

// ReadLedgers adds new readings to the history, outside of a wait.
func (d *Drain) ReadLedgers(ctx context.Context) error {
	_, err := d.Health.Uptime.TryUse(ctx, func(ctx context.Context) error { return d.readLedgers(ctx, true) })
	return err
}

// AwaitEvent waits until the order's event is published and the relay is idle again, or until the relay seems to hold
// the event back. The function blockedByCaller reports whether the relay is waiting for the caller, which also ends
// the wait.
func (d *Drain) AwaitEvent(ctx context.Context, order string, blockedByCaller func() bool) error {
	since := d.Recorder.Elapsed()
	return d.pollUntil(ctx, func() (bool, error) {
		if err := d.Ledgers.Refresh(ctx); err != nil {
			return false, err
		}
		passed := recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.Pace().HasEventPassed(order, since, now) })
		return passed || d.Health.CrashLoop().GiveUpReason != "" || blockedByCaller(), d.Health.Err()
	})
}

// AwaitFirstPoll waits until the relays have polled the empty outbox, or have had a few seconds to do so.
func (d *Drain) AwaitFirstPoll(ctx context.Context) error {
	if len(d.Instances.WithRole(d.PublisherRole)) == 0 {
		return nil
	}
	since := d.Recorder.Elapsed()
	return d.pollUntil(ctx, func() (bool, error) {
		return recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.Pace().HasFirstPollPassed(since, now) }), nil
	})
}

// AwaitAppInOutage waits until the app runs, or its outage is over. An app that ends at every error may not start before then.
func (d *Drain) AwaitAppInOutage(ctx context.Context, app *target.Instance) error {
	return d.pollUntil(ctx, func() (bool, error) {
		driver, _ := app.Driver()
		return driver != nil || !d.Health.IsInOutage(app.ID), d.Health.Err()
	})
}

// pollUntil is like [recorder.Recorder.PollUntil], but skips idle time.
func (d *Drain) pollUntil(ctx context.Context, done func() (bool, error)) error {
	return d.Recorder.PollUntil(ctx, func() (bool, error) {
		for {
			if ok, err := done(); ok || err != nil {
				return ok, err
			}
			if hasSkipped, err := d.Skipper.SkipIfIdle(ctx); !hasSkipped || err != nil {
				return false, err
			}
		}
	})
}
