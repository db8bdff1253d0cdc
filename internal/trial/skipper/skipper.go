// Package skipper moves a trial's clock forward while the target is idle. A step is like a short pause of the target and the
// database together, at a moment when no request is in flight and no thread can run.
package skipper

import (
	"context"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/clock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/leaseguard"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/uptime"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// Config holds the dependencies of a [Skipper].
type Config struct {
	Choice *Choice
	// AreFaultsWaiting reports whether each active fault only waits for time to pass, or for the target to do something.
	AreFaultsWaiting func() bool
	// IsDelayingPublish reports whether the harness holds a publish for a real time. A step would turn that into a timeout.
	IsDelayingPublish func() bool
	// HasSkippedBefore means that earlier trials have moved the clock of the same processes. A boot then helps against an expired login.
	HasSkippedBefore bool
	// MayStopProcesses is false if a fault pauses one, or if the trial cannot be executed again.
	MayStopProcesses bool

	Stack     *stack.Stack
	Stream    broker.Stream
	Board     *wire.Board
	Instances *target.Group
	Recorder  *recorder.Recorder
	Uptime    *uptime.Servers
	Leases    *leaseguard.Guard
}

// Skipper moves the clock of one trial. A nil Skipper never does. It is safe for concurrent use.
type Skipper struct {
	Config
	turn sync.Mutex // held for each step

	target, database, broker proc.FamilyWatch
	// lastIdle is the state of the connections when everything was last seen idle, at lastIdleAt.
	lastIdle   wire.SkipRoom
	lastIdleAt time.Time

	inspector  *clock.Inspector
	hasSkipped bool
	// isBusy is true after a wait for an idle moment has failed, until the clock finds the target idle again.
	isBusy bool
	// hasForkedWorker is true if the target had such a process when it was last seen asleep.
	hasForkedWorker bool
	// workers are those of the last long step.
	workers       []proc.Worker
	hasLostWorker atomic.Bool
	// waitingSince is when the target began to wait in a way that no skip shortens, or zero.
	waitingSince time.Time
	// idleTimeout is how long the database keeps an idle session. It is 0 while no such timeout is known.
	idleTimeout time.Duration
	// longestCheckedWait is the longest wait before which the skipper has asked for that timeout.
	longestCheckedWait time.Duration
	window             duplicateWindow
	passage            outlook.Passage
}

// New returns the skipper of a trial whose processes start on the stack's clock.
func New(c Config) *Skipper { return &Skipper{Config: c, inspector: c.Stack.Clock.NewInspector()} }

// Close releases the files through which the skipper has watched the processes.
func (s *Skipper) Close() {
	if s == nil {
		return
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	s.target.Close()
	s.database.Close()
	s.broker.Close()
}

func (s *Skipper) isOnClock(id faults.Instance) bool {
	in := s.Instances.Get(id)
	return in != nil && !in.IsBuiltin
}

// SkipIfIdle takes one step if the target only waits for time to pass, and lets the target notice it. It reports whether it did.
func (s *Skipper) SkipIfIdle(ctx context.Context) (bool, error) {
	if s == nil || s.Choice.WhyReal() != "" || !s.turn.TryLock() {
		return false, nil
	}
	defer s.turn.Unlock()
	step := recorder.Ask(s.Recorder, func(f *outlook.Fold, now time.Duration) time.Duration { return f.Pace().NextSkip(now) })
	if step == 0 || !s.AreFaultsWaiting() {
		return false, nil
	}
	if err := s.Leases.Read(ctx); err != nil {
		return false, err
	}
	return s.stepIfIdle(ctx, step)
}

// SkipAtMost is [Skipper.SkipIfIdle] for a trial whose caller chooses the step.
func (s *Skipper) SkipAtMost(ctx context.Context, step time.Duration) (bool, error) {
	if s == nil || s.Choice.WhyReal() != "" {
		return false, nil
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	if s.Leases.IsRequestUnfinished.Load() {
		if err := s.Leases.Read(ctx); err != nil {
			return false, err
		}
	}
	return s.stepIfIdle(ctx, step)
}

func (s *Skipper) stepIfIdle(ctx context.Context, step time.Duration) (bool, error) {
	s.learnIdleTimeout(ctx, step)
	if step = min(step, s.room().Now); step == 0 || !s.Stack.Clock.CanAdvance(step) {
		return false, nil
	}
	s.isBusy = false
	skip := s.Leases.Fit(history.ClockSkip{By: step}, 0)
	if err := s.step(ctx, skip); err != nil {
		return true, err
	}
	return true, s.awaitIdleAgain(ctx, skip.By)
}

// SkipWhileBusy takes one step although the target is at work, if the outlook allows that and no other step has come for a
// while. The target sees one long pause.
func (s *Skipper) SkipWhileBusy(ctx context.Context, o outlook.Outlook) error {
	if s == nil || s.Choice.WhyReal() != "" || !s.turn.TryLock() {
		return nil
	}
	defer s.turn.Unlock()
	room := s.usualRoom()
	skip := recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) outlook.BusySkip { return f.Pace().NextBusySkip(o, room) })
	if skip.Step == 0 || s.Recorder.HasSkippedWithin(skip.WorkTime) || !s.AreFaultsWaiting() {
		return nil
	}
	// No earlier step may have shown that the processes follow the clock.
	if !s.checkProcesses(s.Instances.LocalPIDs()) || s.Choice.WhyReal() != "" {
		return nil
	}
	if s.IsDelayingPublish() || !s.Stack.Clock.CanAdvance(skip.Step) || !s.Stack.Clock.Alert() {
		return nil
	}
	least := skip.Step // each of these steps costs seconds
	if s.Leases.IsStrict {
		least = 0
	}
	return s.step(ctx, s.Leases.Fit(history.ClockSkip{By: skip.Step}, least))
}

// awaitIdleAgain lets the target do the work that a step has made due, for at most the real time that the step stands for.
// Otherwise the step could end a wait whose next event is only held up by a busy machine.
func (s *Skipper) awaitIdleAgain(ctx context.Context, step time.Duration) error {
	const longestPause = 20 * time.Millisecond
	for begin := time.Now(); s.room().Now == 0 && s.Choice.WhyReal() == "" && time.Since(begin) < step; {
		// Each look takes processor time from the work that it waits for.
		if err := wait.Sleep(ctx, min(time.Millisecond+time.Since(begin)/8, longestPause)); err != nil {
			return err
		}
	}
	return nil
}

// room returns how far the clock can skip. Its field Now is 0 unless everything is idle.
func (s *Skipper) room() wire.SkipRoom {
	isNoticed, room := s.Stack.Clock.Alert(), s.Board.SkipRoom(s.isOnClock)
	if s.Choice.UseRealClock(room.WhyNever); room.Now == 0 || !isNoticed || s.IsDelayingPublish() {
		return wire.SkipRoom{Usual: room.Usual}
	}
	if !s.isIdle(room) {
		room.Now = 0
	}
	room.Now = s.limitStep(room.Now)
	return room
}

// isIdle reports whether all processes sleep, and the connections are still as given.
func (s *Skipper) isIdle(connections wire.SkipRoom) bool {
	// The look that ends one step also begins the next. It takes about this long itself, so another would be no newer.
	const stillNew = time.Millisecond
	if connections == s.lastIdle && time.Since(s.lastIdleAt) < stillNew {
		return true
	}
	// A process that was asleep may have been woken by one that was read later.
	isIdle := s.areServersAsleep(connections) && s.isTargetAsleep() && s.Board.SkipRoom(s.isOnClock) == connections
	if !isIdle || s.Choice.WhyReal() != "" {
		return false
	}
	s.lastIdle, s.lastIdleAt = connections, time.Now()
	return true
}

// areServersAsleep always asks about the database, which may be about to send a notification, or its log.
func (s *Skipper) areServersAsleep(room wire.SkipRoom) bool {
	_, isAsleep := s.database.Sleeping([]int{s.Stack.Database.LocalPID()})
	if !isAsleep {
		return false
	}
	holdsMessage := recorder.Ask(s.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.Pace().IsBrokerAtWork() })
	if room.MayAwaitBroker || holdsMessage {
		_, isAsleep = s.broker.Sleeping(s.Stack.DestinationPIDs())
	}
	return isAsleep
}

func (s *Skipper) isTargetAsleep() bool {
	family, isAsleep := s.target.Sleeping(s.Instances.LocalPIDs())
	if isAsleep {
		s.hasForkedWorker = s.target.HasForkedWorker()
		s.checkWorkers()
	}
	return s.checkProcesses(family) && isAsleep && !s.waitsInRealTime()
}

// waitsInRealTime tells the user if such waits keep the clock from skipping for long. The run stays on the clock, because they may end.
func (s *Skipper) waitsInRealTime() bool {
	const longTime = 10 * time.Second
	switch waits := clock.WaitsInRealTime(&s.target); {
	case !waits:
		s.waitingSince = time.Time{}
		return false
	case s.waitingSince.IsZero():
		s.waitingSince = time.Now()
	case time.Since(s.waitingSince) > longTime:
		s.Choice.tell("the clock does not skip while a process waits in a system call that bypasses the C library")
	}
	return true
}

// checkProcesses puts the run on the real clock if one of the target's sleeping processes would not follow a skip.
// It reports whether it could judge all of them, which it cannot while one has an alarm set.
func (s *Skipper) checkProcesses(family []int) (areAllKnown bool) {
	areAllKnown = true
	for _, pid := range append(family, s.Stack.Database.LocalPID()) {
		why, isKnown := s.inspector.WhyNotOnClock(pid)
		areAllKnown = areAllKnown && isKnown
		s.Choice.UseRealClock(why)
	}
	if timer := s.Stack.Clock.RealTimer(); timer != "" {
		s.Choice.UseRealClock(usesRealTimer + timer)
	}
	return s.checkAlarms() && areAllKnown
}

const usesRealTimer = "the target uses a timer that cannot skip: "

// checkAlarms reports whether no alarm is set. One that outlasts a short job puts the run on the real clock.
func (s *Skipper) checkAlarms() (isNoneSet bool) {
	const longestJob = 15 * time.Second
	since := s.Stack.Clock.Alarms().SetSince
	if !since.IsZero() && time.Since(since) > longestJob {
		s.Choice.UseRealClock(usesRealTimer + "alarm")
	}
	return since.IsZero()
}

func (s *Skipper) step(ctx context.Context, step history.ClockSkip) error {
	if err := s.endDuplicateWindow(ctx, step); err != nil {
		return err
	}
	s.hasSkipped, s.lastIdleAt = true, time.Time{}
	return s.stepWorkersFirst(ctx, step.By, func() error {
		s.Board.Skip(step.By, s.isOnClock, func() { s.Recorder.Skip(step, s.Stack.Clock.Advance) })
		return wait.Sleep(ctx, clock.SettleTime(step.By))
	})
}

// Check looks at the processes once more, while they still run. A trial that never waited has not looked at them yet.
func (s *Skipper) Check() {
	if s == nil || s.Choice.WhyReal() != "" {
		return
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	s.checkWorkers()
	var family []int
	for _, pid := range s.Instances.LocalPIDs() {
		asleep, _ := proc.SleepingFamilies([]int{pid})
		family = append(family, asleep...)
	}
	s.checkProcesses(family)
	if a := s.Stack.Clock.Alarms(); !a.SetSince.IsZero() && !a.WasAnyCancelled {
		s.Choice.UseRealClock(usesRealTimer + "alarm")
	}
	if s.Choice.UseRealClock(s.Board.SkipRoom(s.isOnClock).WhyNever); !s.HasSkippedBefore {
		s.Choice.UseRealClock(whyLoginHasExpired(s.Recorder.History()))
	}
}

// IsSpoiled reports whether the trial has skipped time although the run has since turned out to need the real clock.
func (s *Skipper) IsSpoiled() bool {
	hasSkipped := s != nil && (s.hasSkipped || s.HasSkippedBefore)
	return hasSkipped && s.Choice.WhyReal() != ""
}

// whyLoginHasExpired returns a reason if the app turned the harness away after a skip. After a 401 or a 403,
// the harness has already tried to log in again.
func whyLoginHasExpired(h []history.Event) string {
	hasSkipped := false
	for _, e := range h {
		hasSkipped = hasSkipped || e.Clock != nil
		if a := e.Answer; hasSkipped && a != nil && isOrderWithoutLogin(a) {
			return "the app refused a request after a skip, and a new login did not help"
		}
	}
	return ""
}

var loginStatusPattern = regexp.MustCompile(`(?i)^HTTP (40[13]$|30.*(log|sign)[-_]?in)`)

// isOrderWithoutLogin reports whether the app has refused a new order, and asks for a login. An app may forbid any other call, such as
// a repeated one.
func isOrderWithoutLogin(a *history.Answer) bool {
	operation, _ := manifest.SplitToken(a.Order)
	return operation == "" && a.Outcome != history.OK && loginStatusPattern.MatchString(a.Status)
}
