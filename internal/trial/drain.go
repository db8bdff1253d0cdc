package trial

import (
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	// quietTime: a relay that shows no polls (it listens for notifications) is
	// taken to have nothing left to do when its links were silent for so long
	// and everything is there. It never convicts.
	quietTime = 150 * time.Millisecond
	// silentLeast is the shortest silence that counts as a promise not kept by
	// a relay that shows no polls.
	silentLeast = history.SilentLeast
	// promiseTimes is how often the promise has to be spent until what is missing
	// is missing for good, where nothing proves it earlier.
	promiseTimes = 10
	// dialingLeast is the least time for which relays are let try that still connect to a server: on
	// a slow machine that can take longer than ten times a short promise.
	dialingLeast = 10 * time.Second
	// awayTimes is how many times as long as a server was away nothing must come until
	// what is missing is missing for good: who waits longer after each try that fails has a
	// pause before him then that is as long as the outage, or a few times that.
	awayTimes = 3
	// budgetLeast bounds the whole wait; past it there is no evidence, and the
	// trial is unknown. It has room for [history.AbsentMost] before a promise is
	// spent ten times.
	budgetLeast = 90 * time.Second
	// openMost is how much longer the wait is while a transaction of the broker's is open.
	// The broker aborts those of the dead after a minute, by the default of the clients.
	openMost = 70 * time.Second
	// delayMost is how much longer it is at most where a consumer's retry is delayed by the broker.
	delayMost = 5 * time.Minute
	// stepLeast is the shortest time that a step without any fault gets to drain, so that a
	// busy machine does not record a run in another order; no verdict comes of it.
	stepLeast = 3 * time.Second
	// stepHurt is how long the workload waits between two steps while a fault
	// is in force.
	stepHurt = 100 * time.Millisecond
)

// drain waits, on evidence, until the outbox has drained or is proven not to.
type drain struct {
	watch
	t       *trial
	ledgers *ledgers
	// refresh takes a reading of the ledgers, where there may be news.
	refresh func(context.Context) error
	// again has the broker deliver soon what is not acknowledged.
	again func(ctx context.Context, within time.Duration) error
	// attended reports whether the consumers are connected to the broker.
	attended func() bool
	before   occasion
	phase    secondPhase
	// zeroSince is the time of the first of an unbroken row of readings that
	// all said: pending is 0, the log is unchanged, nothing is on its way to the
	// broker, and the relays have done nothing but idle polls.
	zeroSince time.Time
	zeroIdle  int
	lastWork  time.Time
	claimed   time.Time // see [recorder.lastClaim]
	// heldSince is the same for the consumers: the broker holds nothing.
	heldSince time.Time
	logLength int
	applied   string
	// stillSince is since when nothing has changed at the consumers although
	// the broker waits for them.
	stillSince time.Time
	still      string
	// stuckSince is since when so many effects have been missing in good health.
	stuckSince time.Time
	unapplied  int
	// hastened is the time of the last hurt after which the broker was hastened.
	hastened time.Time
	// actingSince is since when the consumers could act.
	actingSince time.Time
	told        time.Time // when the state of the wait was last logged
	asked       time.Time // when it was last asked whether the trial can be read
	suspected   bool      // that it cannot
}

func (t *trial) newDrain(before occasion) *drain {
	return &drain{
		watch: newWatch(t.rec), t: t, ledgers: t.ledgers, before: before, refresh: t.ledgers.refresh,
		again:    func(ctx context.Context, within time.Duration) error { return t.stream.Hasten(ctx, within) },
		attended: t.consumersConnected,
	}
}

// occasion is what a wait for the outbox stands before.
type occasion uint8

const (
	// atTheEnd, of a trial or of a segment: whatever is missing has to be proven to be.
	atTheEnd occasion = iota
	// betweenSteps ends early: when the promise has been spent once, or when a
	// fault is in force.
	betweenSteps
	// inALook ends when the promise has been spent once: nothing is judged by it.
	inALook
)

// settle is one wait. Complete tells that it ended with everything there and
// nothing left to do.
func (d *drain) settle(ctx context.Context) (drained properties.Drain, complete bool, err error) {
	t, before := d.t, d.before
	hurt := time.Time{}
	for {
		change := t.rec.wait()
		healedAt, healthy, failure := t.warden.health()
		if failure != nil {
			return properties.Drain{}, false, failure
		}
		d.turn(healedAt, healthy)
		d.attend()
		if lost := t.warden.lost(); lost != "" {
			return properties.Drain{Basis: properties.BasisNone, Why: lost, Looping: t.warden.culprit()}, false, nil
		}
		// In production others get their places when their sessions end. To wait for that
		// shows nothing more, and takes most of a minute with the clients' defaults.
		if dead := t.rec.deadMembers(); len(dead) > 0 {
			if err := t.stream.Expel(ctx, dead); err != nil {
				return properties.Drain{}, false, err
			}
		}
		d.claimed = t.rec.lastClaim() // before the reading, which then has what was published
		if err := d.refresh(ctx); err != nil {
			return properties.Drain{}, false, err
		}
		if d.unreadable(healthy) {
			return properties.Drain{Basis: properties.BasisNone, Why: "what the trial shows cannot be read as the manifest says"}, false, nil
		}
		if err := d.hasten(ctx, healedAt, healthy || t.warden.repeatDue.Load()); err != nil {
			return properties.Drain{}, false, err
		}
		out := properties.Drain{Polls: d.polls(), Time: d.waited(), Healthy: healthy && t.relaysUp()}
		done, err := d.decide(ctx, &out, healthy)
		if err == nil && done && d.late() {
			continue // what it was decided on is of before the harness stood still
		}
		if err == nil && done && before == atTheEnd {
			done, err = t.disarm(healedAt)
		}
		if err != nil || done {
			missing, unapplied := t.ledgers.outstanding(t.job.consumers())
			return out, done && out.Basis != properties.BasisNone && missing == 0 && unapplied == 0, err
		}
		if healthy {
			hurt = time.Time{}
		} else if hurt.IsZero() {
			hurt = t.rec.clock()
		}
		if before != atTheEnd {
			if d.spent(out) || before == betweenSteps && (t.course.rushes() || !hurt.IsZero() && d.since(hurt) > stepHurt) {
				out.Basis = properties.BasisNone
				return out, false, nil
			}
		}
		// A step may have to follow a fault at once.
		if err = pace(ctx, change); err == nil && t.faulted() && (before == atTheEnd || !t.unfired() && !t.course.rushes()) {
			err = d.ledgers.lull(ctx)
		}
		if err != nil {
			return out, false, err
		}
	}
}

// spent reports whether a wait that others follow has had its time.
func (d *drain) spent(out properties.Drain) bool {
	t, promise := d.t, d.t.promise()
	if d.before == inALook || !t.faulted() {
		promise.Time = max(promise.Time, stepLeast)
	}
	spent := out.Time > promise.Time && (out.Polls >= promise.Polls || out.Time > 3*promise.Time)
	return spent && (t.look == nil || t.long(d.taken()))
}

// awaitDrain waits for the outbox at the end of the trial, unless a segment
// before has ended it, and records how that ended.
func (t *trial) awaitDrain(ctx context.Context) error {
	switch {
	case t.proven: // it is recorded
		return nil
	case t.look != nil && t.look.over: // there is nothing to wait for
		return nil
	case t.look != nil:
		return t.newDrain(inALook).conclude(ctx)
	case t.broken != "":
		t.rec.add(properties.Event{Kind: properties.KindDrain, Drain: &properties.Drain{Basis: properties.BasisNone, Why: t.broken}})
		return nil
	}
	return t.newDrain(atTheEnd).conclude(ctx)
}

// conclude settles, and records how that ended.
func (d *drain) conclude(ctx context.Context) error {
	drained, complete, err := d.settle(ctx)
	if err != nil {
		return err
	}
	if complete && !d.t.unfired() {
		d.t.segments++
	}
	d.t.drained = complete
	d.record(drained)
	return nil
}

// record tells how the wait ended.
func (d *drain) record(drained properties.Drain) {
	drained.Hastened = d.t.hastened
	d.rec.add(properties.Event{Kind: properties.KindDrain, Drain: &drained})
	d.tick() // who reads the history must not take a stall since the last turn for waited
}

// pause waits between two steps of the workload.
func (t *trial) pause(ctx context.Context) error {
	_, _, err := t.newDrain(betweenSteps).settle(ctx)
	return err
}

// decide reports whether there is evidence to end the wait, and fills it in.
func (d *drain) decide(ctx context.Context, out *properties.Drain, healthy bool) (bool, error) {
	if waits, err := d.inDoubt(ctx, healthy); waits || err != nil {
		return false, err
	}
	missing, unapplied := d.ledgers.outstanding(d.t.job.consumers())
	// What is overdue stays so when the next wait begins to count anew.
	d.t.overdue.Store(missing+unapplied > 0 && (d.t.overdue.Load() || max(out.Time, d.t.warden.looped()) > d.t.promise().Time))
	if d.now.Sub(d.told) > time.Second {
		d.told = d.now
		d.t.job.Log.Debug("draining", "missing", missing, "unapplied", unapplied, "polls", out.Polls, "time", out.Time,
			"healthy", out.Healthy, "backlog", d.ledgers.backlog, "pending", d.ledgers.pending, "relays in flight", d.t.relaysInFlight(),
			"silence", d.since(d.t.rec.tally().lastAny))
	}
	budget := max(budgetLeast, 20*d.t.promise().Time, 3*d.ledgers.ackWait) + d.t.startBudget() + d.t.warden.looped()
	if d.ledgers.open {
		budget += openMost
	}
	budget += min(d.ledgers.delay, delayMost) + d.t.warden.notice(d.t.relayRole()) + d.t.warden.notice(targets.RoleConsumer)
	if missing == 0 {
		d.zeroSince = time.Time{}
		restless, again := d.rest()
		if restless != "" {
			out.Basis, out.Restless = properties.BasisComplete, restless
			return true, nil
		}
		if unapplied == 0 && again > 0 && !d.past(budget) {
			return false, sleep(ctx, again)
		}
		if unapplied == 0 {
			if d.complete(out, healthy) {
				return d.certain(ctx, budget)
			}
			if out.Time <= 2*budget {
				return false, nil
			}
			out.Basis = properties.BasisNone
			out.Why = fmt.Sprintf("every event and effect was there, and in %v the relays and consumers did not come to rest: a repeat may have been due", 2*budget)
			d.rec.problem(out.Why) // the ledgers alone would pass
			return true, nil
		}
		if d.stuck(unapplied) {
			out.Basis, out.Stuck, out.Grace = properties.BasisComplete, d.since(d.stuckSince), d.ledgers.held()
			return true, nil
		}
		if d.graceSpent(healthy) {
			out.Basis, out.Consumers = properties.BasisComplete, true
			out.Grace = "the broker held nothing for the consumers, and they had their grace"
			return true, nil
		}
	} else if basis := d.lossProven(*out, healthy); basis != "" {
		out.Basis = basis
		out.Consumers = d.graceSpent(healthy)
		if unapplied == 0 || out.Consumers || d.taken() > budget {
			return true, nil
		}
	}
	if promise := d.t.promise(); !out.Healthy && out.Time > max(silentLeast, promiseTimes*promise.Time) && d.t.rec.tally().never {
		out.Basis = properties.BasisNone
		out.Why = "no relay has talked to Postgres or to the broker through its proxy: it does not run as it should, or its addresses are not those that the harness gave it" + d.t.late()
		return true, nil
	}
	if d.hopeless() {
		out.Basis = properties.BasisNone
		out.Why = fmt.Sprintf("the harness stood still for more than %v, again and again: the machine has too little time for it", history.StallLeast)
		return true, nil
	}
	// The time until a consumer counts as stuck begins anew with each effect, and with the end of a fault.
	if d.taken() > budget && (d.stuckSince.IsZero() || d.since(d.stuckSince) > budget || d.taken() > 2*budget) {
		out.Basis = properties.BasisNone
		out.Why = fmt.Sprintf("after %v %d orders had no event and %d effects were missing, without evidence why", budget, missing, unapplied) + d.t.late()
		if asked := promiseTimes * d.t.promise().Polls; missing > 0 && out.Polls > 1 && out.Polls < asked {
			out.Why += fmt.Sprintf("; the relay looked %d times and a loss takes %d: shorten its interval, or lower drain.polls", out.Polls, asked)
		}
		out.Grace = d.ledgers.held()
		return true, nil
	}
	return false, nil
}
