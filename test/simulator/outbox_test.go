// Package simulator tests the rules of a verdict together. It draws an [Outbox], and plays its trials in virtual time. The product's
// own planner, waits, repeats and rules judge them. The model knows its own bug, so it says which verdict is right.
//
// The model holds no rule of the product: it asks package outlook wherever a real trial does. It cannot find a fault of the proxies.
// The program in testdata takes the same settings, and shows that real processes get the same verdicts.
package simulator

import (
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

// Outbox describes a service with an app, one relay and one consumer, and the machine that tests it.
type Outbox struct {
	Bug    Bug
	Broker brokers.Kind
	// Poll is the relay's pause between two rounds, and Batch is the number of rows in one.
	Poll  time.Duration
	Batch int
	// MaxBackoff is the pause up to which the relay doubles its Poll while it fails.
	MaxBackoff time.Duration
	// Attempts is how often a role that gives up tries an event.
	Attempts  int
	Lease     Lease
	LeaseTime time.Duration
	// Renewal is how often a thread renews the lease of the row at which the relay works, or 0.
	Renewal time.Duration
	// Redelivery is the consumer's acknowledgement timeout in NATS. In Redis, it is how often the consumer claims pending entries.
	Redelivery time.Duration
	Outputs    Outputs
	// RetryPause is set if the consumer keeps a message whose effect has failed. It doubles its pause from a second up to this.
	RetryPause      time.Duration
	HasPendingQuery bool
	Background      Background
	Memory          Memory
	Machine         Machine
}

// Background is what the relay does beside its work. It must not change a verdict.
type Background struct {
	// Heartbeat is how often the relay updates a row of its own, or 0.
	Heartbeat time.Duration
	// CacheTime is the time to live of a key that the relay puts into Redis at its start, or 0.
	CacheTime time.Duration
}

// Machine says how time passes in a trial.
type Machine struct {
	// BusyTime is how long the real program's consumer uses the processor once, some minutes after its start.
	BusyTime     time.Duration
	HasRealClock bool
	// Latency is the time of one exchange, and StartTime that of a process's start.
	Latency, StartTime time.Duration
}

// Outputs says what the consumer owes for an event.
type Outputs string

// These constants are the values of [Outputs].
const (
	OnlyRow    Outputs = "row"
	OnlyCall   Outputs = "call"
	CallAndRow Outputs = "call-and-row"
)

// Lease says where the relay keeps the time at which its claim on a row ends.
type Lease string

// These constants are the values of [Lease].
const (
	NoLease          Lease = "none"
	LeaseInRow       Lease = "row"
	LeaseByHeartbeat Lease = "heartbeat" // the row has the time of its claim or last renewal, and only the relay knows how long that counts
	LeaseInMemory    Lease = "memory"    // a timer in the relay frees all claims
	LeaseInRedis     Lease = "redis"
	LeaseInBroker    Lease = "broker" // a key in JetStream, which expires by the real clock
)

func (l Lease) isTimeInRow() bool { return l == LeaseInRow || l == LeaseByHeartbeat }

func (l Lease) canBeRenewed() bool { return l.isTimeInRow() || l == LeaseInRedis }

// Bug is what is wrong with an outbox.
type Bug string

// These constants are the values of [Bug].
const (
	NoBug              Bug = "none"
	OutboxRowApart     Bug = "outbox-row-apart"
	JobAfterCommit     Bug = "job-after-commit" // the relay works only for the jobs that the app queues after its commit
	MarksBeforePublish Bug = "marks-before-publish"
	GivesUp            Bug = "gives-up"
	LeaseNeverEnds     Bug = "lease-never-ends"
	RenewsForEver      Bug = "renews-for-ever" // after a failure the relay keeps its lease, and a thread keeps renewing it
	LoopEndsOnError    Bug = "loop-ends-on-error"
	ResendsWithNewIDs  Bug = "resends-with-new-ids" // once a publish has failed, every round sends the event again
	AcksBeforeEffect   Bug = "acks-before-effect"
	NoDeduplication    Bug = "no-deduplication"
	NeverReclaims      Bug = "never-reclaims"
	ConsumerGivesUp    Bug = "consumer-gives-up"
	MarksBeforeCall    Bug = "marks-before-call"
)

// symptom says which role's faults show a bug, and which properties it may violate.
type symptom struct {
	bug      Bug
	role     faults.Role
	violates []string
}

func symptoms() []symptom {
	lost, effects := []string{properties.NoLostEvent}, []string{properties.AppliedOnce}
	return []symptom{
		{OutboxRowApart, faults.App, lost},
		{JobAfterCommit, faults.App, lost},
		{MarksBeforePublish, faults.Relay, lost},
		{GivesUp, faults.Relay, lost},
		{LeaseNeverEnds, faults.Relay, lost},
		{RenewsForEver, faults.Relay, []string{properties.NoLostEvent, properties.NoStall}},
		{LoopEndsOnError, faults.Relay, []string{properties.NoStall}},
		{ResendsWithNewIDs, faults.Relay, []string{properties.ComesToRest, properties.AppliedOnce}},
		{AcksBeforeEffect, faults.Consumer, effects},
		{NoDeduplication, faults.Consumer, effects},
		{NeverReclaims, faults.Consumer, effects},
		{ConsumerGivesUp, faults.Consumer, effects},
		{MarksBeforeCall, faults.Consumer, effects},
	}
}

func (b Bug) symptom() symptom {
	for _, s := range symptoms() {
		if s.bug == b {
			return s
		}
	}
	return symptom{}
}

// limits are those that docs/guides/timeouts.md states for a clock.
type limits struct{ poll, timerInMemory, reclaim, retries, renewal time.Duration }

func (m Machine) limits() limits {
	if m.HasRealClock {
		return limits{poll: time.Minute, timerInMemory: time.Minute, reclaim: 5 * time.Minute, retries: time.Minute, renewal: time.Minute}
	}
	return limits{poll: 10 * time.Minute, timerInMemory: time.Hour, reclaim: time.Hour, retries: 40 * time.Minute, renewal: 30 * time.Minute}
}

// DrawOutbox draws an outbox within the manual's limits. A quarter of them have a bug.
func DrawOutbox(t *rapid.T) Outbox {
	m := Machine{
		HasRealClock: rapid.Bool().Draw(t, "real clock"),
		Latency:      rapid.SampledFrom([]time.Duration{time.Millisecond, 5 * time.Millisecond, 40 * time.Millisecond}).Draw(t, "latency"),
		StartTime:    drawDuration(t, "start", 50*time.Millisecond, 20*time.Second),
	}
	most := m.limits()
	o := Outbox{
		Bug: NoBug, Machine: m, Broker: rapid.SampledFrom([]brokers.Kind{brokers.NATS, brokers.Redis}).Draw(t, "broker"),
		Poll: drawDuration(t, "poll", 50*time.Millisecond, most.poll), Batch: rapid.SampledFrom([]int{100, 2, 1}).Draw(t, "batch"),
		Lease:           rapid.SampledFrom([]Lease{NoLease, LeaseInRow, LeaseByHeartbeat, LeaseInMemory, LeaseInRedis, LeaseInBroker}).Draw(t, "lease"),
		HasPendingQuery: rapid.Bool().Draw(t, "pending query"), Background: drawBackground(t),
		Outputs: rapid.SampledFrom([]Outputs{OnlyRow, OnlyCall, CallAndRow}).Draw(t, "outputs"),
	}
	if o.MaxBackoff = o.Poll; rapid.Bool().Draw(t, "backs off") {
		o.MaxBackoff = drawDuration(t, "backoff", o.Poll, most.timerInMemory)
	}
	if rapid.Bool().Draw(t, "consumer retries") {
		o.RetryPause = drawDuration(t, "retry pause", time.Second, most.timerInMemory)
	}
	if drawChance(t, "has a bug", 2) {
		o.addBug(t, rapid.SampledFrom(symptoms()).Draw(t, "bug").bug)
	}
	longestLease, longestRedelivery := time.Hour, 30*time.Second
	if o.Lease == LeaseInMemory {
		longestLease = most.timerInMemory
	} else if o.Lease == LeaseInBroker {
		o.Broker, longestLease = brokers.NATS, 5*time.Minute
	}
	if o.Broker == brokers.Redis {
		longestRedelivery = most.reclaim
	}
	o.LeaseTime, o.Redelivery = drawDuration(t, "lease time", 5*time.Second, longestLease), drawDuration(t, "redelivery", 5*time.Second, longestRedelivery)
	if o.Bug == RenewsForEver || o.Bug == NoBug && rapid.Bool().Draw(t, "renews") {
		o.Renewal = drawDuration(t, "renewal", 200*time.Millisecond, min(o.LeaseTime/2, most.renewal))
	}
	return o
}

func drawBackground(t *rapid.T) (b Background) {
	if rapid.Bool().Draw(t, "has a heartbeat") {
		b.Heartbeat = drawDuration(t, "heartbeat", time.Second, time.Minute)
	}
	if rapid.Bool().Draw(t, "has a cache") {
		b.CacheTime = drawDuration(t, "cache time", 30*time.Second, time.Hour)
	}
	return b
}

// addBug also changes the settings that would keep the bug from doing harm.
func (o *Outbox) addBug(t *rapid.T, bug Bug) {
	switch o.Bug = bug; bug {
	case GivesUp:
		if o.Lease == LeaseInBroker { // it makes no attempt without its lock
			o.Lease = NoLease
		}
		o.Attempts = rapid.SampledFrom([]int{3, 5, 10, 20, 25}).Draw(t, "attempts")
		for o.timeToGiveUp() >= o.Machine.limits().retries {
			o.Attempts--
		}
	case LeaseNeverEnds:
		if o.Lease == NoLease {
			o.Lease = LeaseInRow
		}
	case RenewsForEver:
		if !o.Lease.canBeRenewed() {
			o.Lease = LeaseInRedis
		}
	case NeverReclaims:
		o.Broker, o.Lease = brokers.Redis, NoLease
	case ConsumerGivesUp: // the quick plan has a long outage only there
		o.Broker, o.Lease, o.Machine.HasRealClock = brokers.Redis, NoLease, false
		o.Attempts, o.RetryPause = rapid.IntRange(2, 11).Draw(t, "attempts"), max(o.RetryPause, time.Second)
	case MarksBeforeCall:
		o.Outputs = CallAndRow
	case NoDeduplication:
		o.Outputs = OnlyRow
	case JobAfterCommit:
		o.Lease, o.Poll = NoLease, min(o.Poll, time.Second) // a worker waits for its queue
	case ResendsWithNewIDs:
		o.Lease, o.Batch = NoLease, 100
	default:
	}
}

// timeToGiveUp returns the time from a row's first attempt to its last, with a quarter to spare.
func (o *Outbox) timeToGiveUp() (total time.Duration) {
	const exchangesOfRound = 8
	pause := o.Poll
	for range o.Attempts - 1 {
		pause = o.pauseAfterFailure(pause)
		total += pause + exchangesOfRound*o.Machine.Latency
	}
	return total * 5 / 4
}

func (o *Outbox) pauseAfterFailure(last time.Duration) time.Duration {
	return min(2*last, o.MaxBackoff)
}

// drawChance returns true if so many coins all do. Unlike rapid's numbers, its coins have no bias.
func drawChance(t *rapid.T, name string, coins int) bool {
	return !slices.Contains(rapid.SliceOfN(rapid.Bool(), coins, coins).Draw(t, name), false)
}

// drawDuration draws a value that people write into their settings. A counterexample shrinks towards a few seconds.
func drawDuration(t *rapid.T, name string, least, most time.Duration) time.Duration {
	const ms, s, m = time.Millisecond, time.Second, time.Minute
	usual := []time.Duration{5 * s, s, m, 10 * s, 10 * m, 30 * s, 2 * s, 5 * m, time.Hour, 1500 * ms, 500 * ms, 20 * s, 2 * m, 30 * m, 200 * ms, 50 * ms}
	return rapid.SampledFrom(slices.DeleteFunc(usual, func(d time.Duration) bool { return d < least || d > most })).Draw(t, name)
}
