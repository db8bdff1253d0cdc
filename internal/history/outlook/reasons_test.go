package outlook

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// A reason decides if it is the only one left at some moment, so that the wait would be shorter without it.
func TestEachReasonToWaitDecidesAWait(t *testing.T) {
	owing := func(change func(*world)) *world {
		w := owingAnEvent(t, stated(), -1)
		change(w)
		return w
	}
	atRest := func(change func(*world)) *world { return owing(func(w *world) { w.deliver("o1"); change(w) }) }
	outage := func(w *world) {
		w.fault(history.FaultFired, faults.Cut, "app.0/postgres", 0)
		w.after(10*second, func() { w.fault(history.FaultHealed, faults.Cut, "app.0/postgres", 0) })
	}
	held := history.Backlog{Consumer: "billing", Unacked: 1}
	withHandlers, poisoned := newWorldWithHandlers(t), newPoisonedWorld(t, 1)
	withHandlers.handle("email", "invoice")
	withHandlers.cut(relayToPostgres)
	poisoned.retryForEver("p1")
	worldByReason := map[ReasonName]*world{
		Unhealthy:       atRest(outage),
		OpenTransaction: atRest(func(w *world) { w.reading(history.Ledger{Name: history.LedgerTransactions, Prepared: 1}) }),
		ScheduledRun: atRest(func(w *world) {
			w.fold.schedule = newSchedule(&history.Schedule{Every: time.Hour, Instances: []string{"relay.0"}})
			w.add(scheduledInstance("relay.0").run(1)[0])
		}),
		Deadlines: owing(func(*world) {}),
		Polls:     owing(func(w *world) { w.pollEvery = second }),
		OpenRequest: owing(func(w *world) {
			w.after(19*second, func() { w.request(history.Wire{Link: relayToBroker, Label: "publish"}) })
		}),
		Backoff:      owing(outage),
		Silence:      owing(func(w *world) { w.silence(relayToPostgres, 1) }),
		HeldMessage:  owing(func(w *world) { w.publish("o1"); w.backlog(held) }),
		DueTime:      owing(func(w *world) { w.timeProbe.Unmoved = []history.UnmovedTime{{Column: "outbox.meta", Due: 20 * second}} }),
		NextRound:    owing(func(*world) {}),
		UnseenTimer:  owingAnEvent(t, unstated(), 1),
		RelayResumes: atRest(func(w *world) { w.pollEvery = 0; w.cut(relayToPostgres) }),
		RelayAtWork:  atRest(func(w *world) { w.pending(0); w.request(history.Wire{Link: relayToPostgres, Label: "commit"}) }),
		Duplicate:    atRest(func(w *world) { w.publishWithoutMark("o1") }),
		Redelivery:   atRest(func(w *world) { w.backlog(held) }),
		Inbox:        atRest(func(w *world) { w.fold.consumers.applyDelay = 5 * second }),
		SecondRun:    withHandlers,
		Poison:       poisoned,
		UnfiredFault: atRest(func(*world) {}),
	}
	for name := range reasonCount {
		if w := worldByReason[name]; w == nil || name.sentence() == "" || !w.wait(Question{HasUnfiredFault: name == UnfiredFault}).decidedBy[name] {
			t.Errorf("reason %d decides no wait: %s", name, name.sentence())
		}
	}
}

func TestAWaitThatKeepsSeeingProgressEndsAtTheLimit(t *testing.T) {
	for pending, wantsLimit := range map[int64]bool{10: false, 1000: true} {
		w := owingAnEvent(t, stated(), pending)
		w.pollEvery = second
		w.every(10*second, func() {
			if pending--; pending == 0 {
				w.deliver("o1")
			}
			w.pending(pending)
		})
		r := w.waitForVerdict()
		if r.IsComplete == wantsLimit || strings.Contains(r.Why, "the trial's limit") != wantsLimit {
			t.Errorf("with %d rows left, the wait ends after %v: %q", pending, r.took, r.Why)
		}
	}
}

func TestOnlyTheDeadlineAndTheClockDecideAnOutagesLength(t *testing.T) {
	for _, c := range []struct {
		span                         faults.Span
		deadline, sinceStep, wantFor time.Duration
	}{
		{faults.TheFirstRetries, 2 * second, 0, time.Minute},
		{faults.TheFirstRetries, time.Minute, 0, time.Minute},
		{faults.TheFirstRetries, second / 5, 0, 25 * second},
		{faults.TheRetries, 2 * second, 0, 40 * time.Minute},
		{faults.TheRetries, 2 * second, time.Minute, time.Minute},
	} {
		w := newWorld(t, history.Waits{Deadline: history.Promise{Time: c.deadline}})
		w.add(history.Event{Clock: &history.ClockSkip{By: second}})
		if got := w.fold.Pace().OutageLength(c.span, w.now+c.sinceStep); got != c.wantFor {
			t.Errorf("%+v: the outage lasts %v", c, got)
		}
	}
}

// A trial with a stated drain stands for an older one, because both place the extra order sooner.
func TestAHistoryKeepsTheVerdictOfItsOwnRules(t *testing.T) {
	w := owingAnEvent(t, stated(), 1)
	w.waitForVerdict()
	waits := w.events[0].Trial.Waits
	if waits.Stated = false; Conclude(w.events).WhyTooEarly == "" {
		t.Error("today's rules accept an extra order that comes before the role's timers")
	}
	waits.Rules = 0
	if c := Conclude(w.events); c.WhyTooEarly != "" || len(c.Delays) != 1 || c.Delays[0].Outcome != history.Stuck {
		t.Errorf("an older history ends with %+v", c)
	}
	if waits.Deadline.Time *= 2; Conclude(w.events).WhyTooEarly == "" {
		t.Error("an older history may probe before ten deadlines")
	}
}

func TestADelaySaysWhichTimersItCouldNotWaitFor(t *testing.T) {
	for isOnClock, want := range map[bool]time.Duration{true: 0, false: 133 * second} {
		w := owingAnEvent(t, unstated(), 1)
		w.timeProbe.OnClock = isOnClock
		wantAbout(t, "a timer could end", w.waitForVerdict().wantOutcome(t, history.Stuck, "").LongestTimer, want)
	}
}

// The lease ends just after a poll, and the next poll only finishes an earlier row.
func TestARelayGetsAnotherPollAfterAnEarlierRow(t *testing.T) {
	for hasEarlierRow, want := range map[bool]history.Delivery{true: history.Late, false: history.Stalled} {
		w := newWorld(t, unstated())
		w.place("o0")
		w.deliver("o0")
		w.place("o1")
		w.pending(1)
		w.timeProbe.Services = []history.ServiceTimers{{Service: "redis", WasRead: true, WasMoved: true, Expiries: []time.Duration{time.Minute}}}
		if hasEarlierRow {
			w.after(139*second, func() { w.publish("o0") })
		}
		w.after(199*second, func() { w.deliver("o1"); w.pending(0) })
		if r := w.waitForVerdict(); len(r.Delays) == 0 || r.Delays[0].Outcome != want {
			t.Errorf("with an earlier row: %t; the delays are %+v, want %s", hasEarlierRow, r.Delays, want)
		}
	}
}

func TestTheLimitCountsOnlyTheRealTimeOfAnOutage(t *testing.T) {
	for _, c := range []struct{ real, skipped, want time.Duration }{
		{time.Minute, 0, 14 * time.Minute},
		{10 * time.Minute, second, 41 * time.Minute},
		{second, 40 * time.Minute, 11 * time.Minute},
	} {
		w := owingAnEvent(t, unstated(), 1)
		w.add(history.Event{Fault: &history.Fault{What: history.FaultFired, Do: "cut", On: relayToBroker, Text: `cut at relay.0/broker "publish" #1 before, for the retries`}})
		w.now += c.real + c.skipped
		w.add(history.Event{Clock: &history.ClockSkip{By: c.skipped}})
		if w.fold.hasReachedLimit(w.now) {
			t.Errorf("%+v: the limit ends the outage", c)
		}
		w.fault(history.FaultHealed, faults.Cut, relayToBroker, 0)
		if w.fold.hasReachedLimit(w.now+c.want) || !w.fold.hasReachedLimit(w.now+c.want+time.Minute) {
			t.Errorf("%+v: the limit is %v", c, w.fold.realTimeLimit(w.now))
		}
	}
}

func TestAColumnThatTheProbeHasMovedExcusesNothing(t *testing.T) {
	for column, want := range map[string]Step{"outbox.tried_at": Finish, "outbox.headers": GiveUp} {
		w := owingAnEvent(t, unstated(), 1)
		w.timeProbe = history.Probe{Columns: []string{"outbox.tried_at"}, Unmoved: []history.UnmovedTime{{Column: column}}}
		w.react[history.ProbeRestart] = func() { w.timeProbe.Columns = nil } // the new process keeps the rows locked
		if r := w.waitForVerdict(); r.Step != want {
			t.Errorf("with a time left in %s, the wait ends with step %d (%s)", column, r.Step, r.Why)
		}
	}
}

// An outage that ended early would let a slow machine pass a relay that gives up late.
func TestALongOutageWhoseClockSkipsTooLittleGetsNoVerdict(t *testing.T) {
	for skipped, want := range map[time.Duration]Step{19 * time.Minute: Wait, 5 * time.Minute: GiveUp} {
		w := newWorld(t, unstated())
		const text = `cut at relay.0/broker "publish" #1 before, for the retries`
		w.add(history.Event{Fault: &history.Fault{What: history.FaultFired, Do: string(faults.Cut), On: relayToBroker, Text: text}})
		w.now += 20 * time.Minute
		w.add(history.Event{Clock: &history.ClockSkip{By: skipped}})
		length, o := w.fold.Pace().OutageLength(faults.TheRetries, w.now), w.fold.Ask(Question{Now: w.now})
		if length != 40*time.Minute || o.Step != want {
			t.Errorf("with %v of 20 minutes skipped, the outage lasts %v, and the outlook is %+v", skipped, length, o)
		}
	}
}
