package drain

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/properties"
)

// wait does what the outlook says until the wait is over, and returns the last outlook.
func (d *Drain) wait(ctx context.Context, purpose outlook.Purpose) (outlook.Outlook, error) {
	for stopwatch := d.Recorder.NewStopwatch(); ; {
		changed := d.Recorder.Changed()
		if record, err := d.serveTarget(ctx); record != nil || err != nil {
			return outlook.Outlook{Step: outlook.GiveUp, Drain: *cmp.Or(record, &properties.Drain{})}, err
		}
		o, err := d.decide(ctx, purpose, stopwatch)
		switch {
		case err != nil:
			return o, err
		case d.shortenWaits(o):
		case o.Step == outlook.Probe:
			d.Log.Debug("probing", "probe", o.Probe.Kind, "role", o.Probe.Role)
			d.isProvingViolation = d.isProvingViolation || o.Probe.Kind != history.ProbeTime
			_, err = d.Health.Uptime.TryUse(ctx, func(ctx context.Context) error { return d.Probe(ctx, o) })
			stopwatch = d.Recorder.NewStopwatch() // the time that a probe takes is no stall
		case o.Step != outlook.Wait:
			return o, nil
		case purpose == outlook.ForNextStep && d.ShouldSkipWaitBetweenSteps():
			return o, nil
		default:
			d.reportReasons(o)
			err = d.pause(ctx, purpose, o, changed)
		}
		if err != nil {
			return o, err
		}
	}
}

// shortenWaits reports whether it has just turned the trial into a recheck, for which the outlook is another.
func (d *Drain) shortenWaits(o outlook.Outlook) bool {
	if d.Limits.Recheck || !d.ShortensWaitsAt(o) {
		return false
	}
	d.Limits.Recheck = true
	d.Recorder.Add(properties.Event{Kind: history.KindShortened})
	return true
}

// serveTarget calls [Drain.serveOnServers] unless a server is away. It returns the record of the wait if the trial cannot
// go on.
func (d *Drain) serveTarget(ctx context.Context) (record *properties.Drain, err error) {
	if err := d.Health.Err(); err != nil {
		return nil, err
	}
	if d.Skipper.HasLostWorker() {
		return &properties.Drain{Basis: properties.BasisNone, Why: "a master has replaced its worker after a long step of the clock"}, nil
	}
	if loop := d.Health.CrashLoop(); loop.GiveUpReason != "" {
		return &properties.Drain{Basis: properties.BasisNone, Why: loop.GiveUpReason, Looping: loop.Instance}, nil
	}
	_, err = d.Health.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
		record, err = d.serveOnServers(ctx)
		return err
	})
	return record, err
}

// serveOnServers reads the ledgers, and does for the broker what time would do in production.
func (d *Drain) serveOnServers(ctx context.Context) (*properties.Drain, error) {
	// In production the broker removes a dead member of a consumer group when the member's session times out. With
	// default settings that takes almost a minute, in which a trial would see nothing new.
	if dead := d.Recorder.Deliveries.TakeDeadGroupMembers(); len(dead) > 0 {
		if err := d.Stream.RemoveMembers(ctx, dead); err != nil {
			return nil, err
		}
	}
	if err := d.readLedgers(ctx, false); err != nil {
		return nil, err
	}
	if d.trialCannotBeJudged() {
		return &properties.Drain{Basis: properties.BasisNone, Why: "the manifest's rules and queries do not fit what the trial shows"}, nil
	}
	duringFault := d.Health.IsAwaitingRedelivery.Load()
	if recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.ShouldForceRedelivery(now, duringFault) }) {
		d.Recorder.Add(properties.Event{Kind: properties.KindRedelivery})
		return nil, d.Stream.ForceRedelivery(ctx, outlook.ForcedRedeliveryDelay)
	}
	return nil, nil
}

// decide asks the outlook. Before it stops waiting or probes a role, it reads the ledgers again and asks once more,
// because the first answer may rest on readings that were already old.
func (d *Drain) decide(ctx context.Context, purpose outlook.Purpose, stopwatch *recorder.Stopwatch) (outlook.Outlook, error) {
	o := d.ask(outlook.Question{Purpose: purpose}, stopwatch)
	if o.Step != outlook.Finish && o.Step != outlook.Probe {
		return o, nil
	}
	if purpose == outlook.ForVerdict && o.Probe.Kind != history.ProbeTime {
		// No fault may fire after the wait, or on the traffic of a probe. If one has just fired, the second answer shows that.
		if err := d.Board.ScheduleNextSegmentFaults(nil); err != nil {
			return o, fmt.Errorf("disarm the faults: %w", err)
		}
	}
	read := func(ctx context.Context) error {
		return d.readLedgers(ctx, d.Limits.HasFaults || o.Step == outlook.Probe)
	}
	if wasRead, err := d.Health.Uptime.TryUse(ctx, read); err != nil || !wasRead {
		o.Step = outlook.Wait
		return o, err
	}
	confirmed := d.ask(outlook.Question{Purpose: purpose, IdleAt: o.Decided.At}, stopwatch)
	if confirmed.Step != o.Step && confirmed.Step != outlook.GiveUp {
		confirmed.Step = outlook.Wait
	}
	return confirmed, nil
}

func (d *Drain) ask(q outlook.Question, stopwatch *recorder.Stopwatch) outlook.Outlook {
	q.HasUnfiredFault = q.IdleAt == 0 && d.HasUnfiredFault()
	// The question has the time of the tick, so that a stall of the harness is in the history before its time counts.
	q.Now = stopwatch.Tick()
	o := recorder.Ask(d.Recorder, func(f *outlook.Fold, _ time.Duration) outlook.Outlook { return f.Ask(q) })
	// An event stays overdue, although a restart of its role starts a new deadline. If a probe brings the event along,
	// the trial still has to end in order, or the stall would not be reported.
	d.IsDeliveryOverdue.Store(o.IsOverdue || d.isProvingViolation || o.IsAnythingMissing && d.IsDeliveryOverdue.Load())
	d.WasEventPassedOver, d.HasSeemedLost = d.WasEventPassedOver || o.IsPassedOver, d.HasSeemedLost || o.SeemsLost
	return o
}

// readLedgers adds new readings to the history. Unless thorough is true, it reads only what may have changed.
func (d *Drain) readLedgers(ctx context.Context, thorough bool) error {
	// The transactions come first, so that the other ledgers show what an ended transaction has committed.
	hasChanged, err := d.transactions.read(ctx, d.Recorder, d.Connections, thorough)
	switch {
	case err != nil:
		return err
	case thorough || hasChanged:
		return d.Ledgers.ReadNow(ctx)
	}
	return d.Ledgers.Refresh(ctx)
}

// pause waits between two rounds.
func (d *Drain) pause(ctx context.Context, purpose outlook.Purpose, o outlook.Outlook, changed <-chan struct{}) error {
	// Each reading of a growing log adds to the history.
	const readIntervalDuringDuplicates = 250 * time.Millisecond
	if o.IsAnythingMissing {
		if err := d.ReadLeases(ctx); err != nil {
			return err
		}
	}
	if hasSkipped, err := d.Skipper.SkipIfIdle(ctx); hasSkipped || err != nil {
		return err
	}
	if err := d.Skipper.SkipWhileBusy(ctx, o); err != nil {
		return err
	}
	// A thread that has just been woken will soon sleep again.
	const retryInterval, timeBetweenSteps = time.Millisecond, 100 * time.Millisecond
	if d.Recorder.HasSkippedWithin(timeBetweenSteps) {
		return wait.Sleep(ctx, retryInterval)
	}
	if err := wait.UntilNextPoll(ctx, changed); err != nil {
		return err
	}
	switch {
	case purpose == outlook.ForVerdict && recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.Pace().IsRepublishing(now) }):
		return wait.Sleep(ctx, readIntervalDuringDuplicates)
	// Between two steps, the next order may have to follow a fault at once.
	case d.Limits.HasFaults && (purpose == outlook.ForVerdict || !d.HasUnfiredFault() && !d.ShouldSkipWaitBetweenSteps()):
		return d.Ledgers.DelayNextRead(ctx)
	}
	return nil
}

// reportReasons tells the log and the user why the wait goes on, once a second.
func (d *Drain) reportReasons(o outlook.Outlook) {
	now := o.Decided.At
	if time.Since(d.lastReportAt) < time.Second || len(o.Reasons) == 0 {
		return
	}
	speed := max(1, (now-d.lastReportOnClock)/time.Since(d.lastReportAt)) // the user waits in real time
	d.lastReportAt, d.lastReportOnClock = time.Now(), now
	d.Log.Debug("draining", "why", outlook.Describe(o.Reasons))
	if d.reportWork(now) {
		return
	}
	if longest := slices.MaxFunc(o.Reasons, func(a, b outlook.Reason) int { return cmp.Compare(a.Until, b.Until) }); d.OnWait != nil && o.IsOverdue && longest.Until != outlook.Indefinitely {
		missing := recorder.Ask(d.Recorder, func(f *outlook.Fold, _ time.Duration) string { return f.DescribeMissing() })
		d.OnWait(missing+", and "+longest.String(), (longest.Until-now)/speed)
	}
}

// reportWork tells the user how long a backlog will take. It returns false unless the backlog is shrinking.
func (d *Drain) reportWork(now time.Duration) bool {
	var events, effects int
	work := recorder.Ask(d.Recorder, func(f *outlook.Fold, _ time.Duration) int {
		events, effects = f.CountMissing()
		return f.Pace().WorkLeft()
	})
	left, isShrinking := d.estimate.timeLeft(work, now)
	if !isShrinking || !d.Limits.HasBulk || d.OnWork == nil {
		return false
	}
	d.OnWork(fmt.Sprintf("%d events are still to be published, and %d to be applied", events, effects), left)
	return true
}

// verdictCheck is the time and the result of the last call of [Config.CannotBeJudged].
type verdictCheck struct {
	checkedAt        time.Duration
	seemedImpossible bool
}

// trialCannotBeJudged reports whether a fault-free trial has already shown that it cannot be judged.
func (d *Drain) trialCannotBeJudged() bool {
	if d.Ledgers.AreLedgersLarge() && (d.Limits.HasBulk || len(d.Ledgers.LastSnapshot.AppliedEffects) > 0) {
		return d.IsVerdictImpossible // the check would cost more than the wait that it might save
	}
	check, now := &d.lastVerdictCheck, d.Recorder.Elapsed()
	// Each check reads the whole history, so a long trial checks less often.
	if interval := 100*time.Millisecond + now/50; d.IsVerdictImpossible || d.CannotBeJudged == nil || now-check.checkedAt < interval {
		return d.IsVerdictImpossible
	}
	idle := recorder.Ask(d.Recorder, func(f *outlook.Fold, now time.Duration) bool { return f.Pace().AreRelaysIdle(now) })
	suspected := d.CannotBeJudged(d.Ledgers.HistoryWithOrderTokens(), idle)
	// Two consecutive checks must agree. The ledgers are read one after another, so an entry that seems to be
	// missing may appear in the next read.
	d.IsVerdictImpossible = check.seemedImpossible && suspected
	check.checkedAt, check.seemedImpossible = now, suspected
	return d.IsVerdictImpossible
}
