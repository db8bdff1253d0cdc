package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// These limits say how long an event or an effect must be missing before the harness probes the role that owes it.
const (
	// deadlinesUntilProbe is how many delivery deadlines must pass.
	deadlinesUntilProbe = 10
	// recheckDivisor shortens the waits of a trial that only tests whether a proven violation happens again.
	recheckDivisor = 5
	// outageBackoffFactor times the length of an outage is how long a client with exponential backoff may pause.
	outageBackoffFactor = 3
	// connectTime is how long a client may need for a new connection on a slow machine.
	connectTime = 10 * time.Second
	// reconnectTime is how long a client may wait for the rest of a handshake that a fault has broken.
	reconnectTime = history.MaxTimeToConnect
	// slowStartFactor times the slowest start so far is how long another start may take on a busy machine.
	slowStartFactor = 10
	// quietTime is how long a relay must send nothing before it counts as one that does not poll.
	quietTime = history.MinTimeWithoutTraffic
	// slowTimerTime covers the timers that programs keep in memory, which usually run once a minute or more often.
	slowTimerTime = 65 * time.Second
	// longestPoll is the slowest poll that needs no setting on a clock that skips.
	longestPoll = 10 * time.Minute
	// unseenTimerTime covers two runs of such a timer, because a watchdog may need both to notice.
	unseenTimerTime = 2 * slowTimerTime
	// claimTime covers a consumer that claims the pending messages of others every few minutes.
	claimTime = LongestRealWait + slowTimerTime
	// callTime is a usual timeout of one call.
	callTime = 30 * time.Second
	// stuckConsumerTime is how long a consumer may leave a message with the broker. The lease of a dead process
	// usually ends within a minute.
	stuckConsumerTime = 80 * time.Second
	// applyTime is the least time that a consumer gets to apply an event that it has acknowledged.
	applyTime = time.Second
	// silentConnTime is how long a client may need to give up one silent connection. A pool tries its connections one
	// after another. The wait covers at least two, because one timeout of a minute is common too, and at most four.
	silentConnTime                 = 35 * time.Second
	minSilentConns, maxSilentConns = 2, 4
	// brokerTransactionTime is how long a broker keeps the open transaction of a dead client, with default settings.
	brokerTransactionTime = 70 * time.Second
	// LongestRealWait is the longest time that a trial waits for a redelivery or for a timestamp in a row.
	LongestRealWait = 5 * time.Minute
	// minOverallTime is the least time after which a wait gives up.
	minOverallTime = 90 * time.Second
	// minRealTimeLimit and realTimePerOrder limit a wait that keeps seeing progress.
	minRealTimeLimit, realTimePerOrder = 10 * time.Minute, 100 * time.Millisecond
	// deadlinesInShortOutage gives the short outage a minute by default.
	deadlinesInShortOutage = 30
	// maxHungRuns is how many runs of a scheduled relay may hang side by side, before no further one begins.
	maxHungRuns = 8
	// MaxExits is how many times in a row a process may exit by itself. A RabbitMQ quorum queue drops a message that
	// has crashed its consumer this often.
	MaxExits = 20
)

// These limits concern the probes.
const (
	// deadlinesAfterProbe is how many delivery deadlines a role gets after an extra order or a restart.
	deadlinesAfterProbe = 3
	// firstTimeStep is how far the first probe moves the time. The steps double up to LongestLease, so that a lease ends
	// before a cleanup or an expiry would drop its row.
	firstTimeStep = time.Minute
	// timeForNewProcess covers the delay before a sweeper's first run.
	timeForNewProcess = 8 * time.Minute
	// LongestLease covers the usual leases and retry delays. The role's timers get to run before the time moves further.
	LongestLease = 65 * time.Minute
	// TimeToSeeRenewals is how long a stored time has to be watched before a probe knows whether its holder renews it.
	TimeToSeeRenewals = unseenTimerTime
	// longestDelay covers the leases of a few job queues, and the offset of a time zone.
	longestDelay = 25 * time.Hour
)

// These limits say how long a trial waits for duplicates when nothing is missing.
const (
	// idleTime is how long a relay that does not poll must have no traffic before it counts as idle.
	idleTime = 150 * time.Millisecond
	// affordableRedeliveryTime limits the wait for a redelivery, unless the trial waits for the full timeout.
	affordableRedeliveryTime = 3 * time.Second
	// shortAckTimeout is the least time from a delivery to its forced redelivery. Clients use 30 seconds by default.
	shortAckTimeout = time.Second
	// ForcedRedeliveryDelay is how long the consumers must do nothing before the harness forces a redelivery, and how
	// long the broker then waits.
	ForcedRedeliveryDelay = shortAckTimeout / 2
	// endlessDuplicatesTime is how long duplicates must continue before they count as endless. A correct relay may
	// rescan the last few seconds for late commits, and publish those events again.
	endlessDuplicatesTime = 15 * time.Second
	// duplicateFlood is the number of duplicates that almost fills a history.
	duplicateFlood = history.MaxEvents / 40
)

// These limits pace the workload. No verdict depends on them.
const (
	// minStepTime keeps a busy machine from changing the order of the exchanges in a fault-free run.
	minStepTime = 3 * time.Second
	// stepTimeDuringFault is how long the workload waits between two steps while a fault is active.
	stepTimeDuringFault = 100 * time.Millisecond
	// firstExchangeTime and firstPollTime limit the wait for the relays before the first order.
	firstExchangeTime, firstPollTime = 5 * time.Second, time.Second
	// resumeTime, nextOrderTime and restartFactor make up the [RecoveryTimeouts].
	resumeTime, nextOrderTime, restartFactor = time.Second, 3 * time.Second, 3
	// manyOrders is the number of orders from which the ledgers are not read after every step. They are then read
	// whenever the orders have grown by one in readingsPerDoubling.
	manyOrders, readingsPerDoubling = 200, 10
	// maxCopies is the number of copies of one event after which a relay will probably keep publishing it.
	maxCopies = 10
)

// These limits pace a clock that skips.
const (
	// minQuietBeforeSkip leaves the workload's steps during a fault, and the short timers of the target, their real time.
	minQuietBeforeSkip = stepTimeDuringFault + 20*time.Millisecond
	// maxSkip is the longest step for some minutes. A longer one would make a client miss the heartbeats and the polls that it owes.
	maxSkip = 2 * time.Second
	// maxLateSkip is the longest step after those minutes. Each step runs one poll.
	maxLateSkip = 30 * time.Second
	// maxTimerDelay is the longest step in the first hour of the time probes.
	maxTimerDelay = time.Minute
	// pollsAfterOutage is how many polls a relay gets after the long outage, before its event counts as overdue.
	pollsAfterOutage = 1000
	// quietAtIdleProbe is how long ago a time probe seems if it has caused no work. The role still gets several steps before the next one.
	quietAtIdleProbe = 3 * minQuietBeforeSkip
	// maxTimeBetweenSkips is the real time without a step after which the clock counts as real. It is longer than any counted step.
	maxTimeBetweenSkips = maxLateSkip + connectTime
	// minSteps gives the periodic jobs some runs while a probe or an elapse lets time pass. If a connection allows only short steps,
	// a trial can afford maxSlowSteps that wait for a server, or maxQuickSteps that do not.
	minSteps, maxSlowSteps, maxQuickSteps = 2, 50, 500
	// maxStepsForLease lets a timer in memory have its hour beside a lease of one second. Few trials need so many.
	maxStepsForLease = 4000
)

// MaxStalls is how often the harness may get no CPU time during one wait. With more stalls, the machine is too busy
// for a reliable result.
const MaxStalls = 30

// RulesVersion is the version of the rules in this package. Raise it once for each release that can put off or bring forward a probe.
const RulesVersion = 3

// Limits holds the settings of one trial that decide how long it waits.
type Limits struct {
	history.Waits
	// HasFaults is true if the scenario has a fault or a poison order. In any other trial, any misbehaviour is an error
	// of the target.
	HasFaults bool
}

// LimitsOf returns the limits that a history's first event records.
func LimitsOf(t *history.Trial) Limits {
	l := Limits{Waits: history.Waits{Deadline: t.Promise}, HasFaults: t.IsDisturbed()}
	if t.Waits != nil {
		l.Waits = *t.Waits
	}
	return l
}

// TenDeadlines returns ten times the delivery deadline. It is the same in a recheck.
func (l Limits) TenDeadlines() time.Duration { return deadlinesUntilProbe * l.Deadline.Time }

// SilenceTime returns the least time that a trial waits for a role that does not notice a silence.
func (l Limits) SilenceTime() time.Duration {
	return l.shorten(max(minSilentConns*silentConnTime, l.TenDeadlines()))
}

// DeadlineForProof returns the delivery deadline by which this trial decides that an event is missing.
func (l Limits) DeadlineForProof() history.Promise {
	return history.Promise{Polls: l.Deadline.Polls, Time: l.deadlines(1)}
}

// awaitsUnstatedTimers reports whether the trial has today's full waits, and the manifest has promised no deadline.
func (l Limits) awaitsUnstatedTimers() bool { return l.Rules > 0 && !l.Stated && !l.Recheck }

// deadlines returns n times the delivery deadline, shortened in a recheck.
func (l Limits) deadlines(n int) time.Duration { return l.shorten(time.Duration(n) * l.Deadline.Time) }

func (l Limits) shorten(d time.Duration) time.Duration {
	if l.Recheck {
		return d / recheckDivisor
	}
	return d
}

// IsEndless reports whether a crash loop has lasted so long that the harness stops restarting the instance. A correct
// instance may keep exiting until the lease of its previous process has ended, so the loop gets as much time as a
// running instance would. It must also have many exits, so that a slow machine fails no target.
func (f *Fold) IsEndless(loop history.CrashLoop, role faults.Role) bool {
	exits, least := MaxExits, f.hopOf(role).leastCrashLoop
	if f.Limits.Recheck {
		exits /= recheckDivisor
	}
	limit := max(least, f.Limits.TenDeadlines(), outageBackoffFactor*f.health.longestOutage, f.health.timeToNoticeSilence(role), f.brokerKeyTime(role), f.Limits.RealTime.For)
	return loop.ExitCount > exits && loop.Duration >= f.Limits.shorten(limit)
}
