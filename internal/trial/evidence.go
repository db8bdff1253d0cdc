package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// certain reports whether a wait that looks complete is: no backend of a dead
// process may commit any more, and what committed until now has its events and
// effects, too.
func (d *drain) certain(ctx context.Context, budget time.Duration) (bool, error) {
	if !d.t.faulted() || d.taken() > budget {
		return true, nil
	}
	if busy, err := d.t.orphansBusy(ctx); err != nil || busy {
		return false, err
	}
	if err := d.ledgers.readNow(ctx); err != nil {
		return false, err
	}
	missing, unapplied := d.ledgers.outstanding(d.t.job.consumers())
	return missing == 0 && unapplied == 0, nil
}

// complete: everything is there; the wait goes on only until the relays are
// seen to have nothing left to do and the consumers hold nothing, because what
// comes twice comes late. A row that stays pending for ever, or a request that
// is never answered, does not keep the wait from ending: the promise does.
func (d *drain) complete(out *properties.Drain, healthy bool) bool {
	out.Basis = properties.BasisComplete
	if !healthy {
		return false
	}
	tally := d.t.rec.tally()
	promise := d.t.promise()
	silence := d.since(tally.lastAny)
	// Where no poll is seen only time can tell, and a slow machine needs some: to start, too.
	long := max(silentLeast, 3*promise.Time)
	spent := out.Time > promise.Time && (out.Polls >= promise.Polls ||
		min(silence, out.Time) > max(silentLeast, promise.Time) || out.Time > long && d.arrived() > long)
	settled := d.t.relaysInFlight() == 0 && (tally.idleSinceWork > 0 || silence > quietTime)
	if d.ledgers.pending != nil {
		settled = d.t.relaysInFlight() == 0 && *d.ledgers.pending == 0
	}
	if d.before != betweenSteps && !spent && d.t.unfired() {
		return false // an idle poll may be what a fault waits for
	}
	back := d.t.relaysSeen() && d.t.relaysBack()
	if !back && min(out.Time, d.arrived()) < max(silentLeast, promise.Time) {
		return false
	}
	if d.before != betweenSteps && d.ledgers.pending == nil && d.t.rec.owing(!d.t.faulted()) && out.Time < promise.Time {
		return false // what is published and not marked is to be published again
	}
	if d.before != betweenSteps && !d.claimed.IsZero() && d.since(d.claimed) < promise.Time {
		return false
	}
	// Who applies from a table of its own makes of a repeat what it will when it looks there.
	if later := d.t.later; later > 0 && d.before != betweenSteps && d.since(d.t.rec.lastGiven()) < max(graceLeast, promise.Time, 2*later) {
		return false
	}
	return (settled || spent) && (d.ledgers.nothingHeld(d.t.job.consumers()) || d.acting() > d.redelivery())
}

// lossProven returns the evidence on which a missing event is a lost one. A pending query
// that says 0 is taken at its word only where the loss has been proven before: it is easily
// written without the rows that a relay has claimed, and one that died leaves those to
// whoever finds their lease expired.
func (d *drain) lossProven(out properties.Drain, healthy bool) properties.Basis {
	promise := d.t.proof()
	tally := d.t.rec.tally()
	quiet := d.ledgers.pending != nil && *d.ledgers.pending == 0 && d.t.publishesInFlight() == 0 &&
		len(d.ledgers.log) == d.logLength && tally.lastWork.Equal(d.lastWork)
	d.logLength, d.lastWork = len(d.ledgers.log), tally.lastWork
	if !quiet || !healthy || !out.Healthy {
		d.zeroSince = time.Time{}
	} else if d.zeroSince.IsZero() {
		d.zeroSince, d.zeroIdle = d.rec.clock(), tally.idle
	}
	if !out.Healthy || d.ledgers.open { // what is missing may be hidden
		return ""
	}
	if out.Time < d.t.toProve(d.t.warden.notice(d.t.relayRole())) {
		return ""
	}
	if !d.zeroSince.IsZero() {
		long := promiseTimes * promise.Time
		if zero := d.since(d.zeroSince); (zero >= long || d.t.Recheck && zero >= promise.Time && tally.idle-d.zeroIdle >= promise.Polls) &&
			d.arrived() >= promise.Time {
			return properties.BasisPendingZero
		}
	}
	long := max(promiseTimes*promise.Time, awayTimes*d.t.outage())
	if !d.t.Recheck && d.since(tally.lastDial) < long {
		long = max(long, dialingLeast)
	}
	// The outlook reads the whole history, so the time is looked at first.
	if out.Time >= long && d.arrived() >= long && d.outlook(out).Shortfall() == history.NoShortfall {
		return properties.BasisPromise
	}
	return ""
}

// outage is how long the scenario keeps a server out of somebody's reach, at most.
func (t *trial) outage() (long time.Duration) {
	for _, f := range t.scenario.AllFaults() {
		if f.Do == faults.Cut {
			long = max(long, f.For)
		}
	}
	return long
}

// outlook is what the rules will see of the wait if it ends now. They count back from the end of this
// turn, so their wait may begin later by all that a turn can take.
func (d *drain) outlook(out properties.Drain) history.Outlook {
	return history.Outlook{
		Events: d.rec.history(), Stalls: d.stalls, At: d.now.Sub(d.rec.start), Publisher: d.t.relayRole(), Promise: d.t.proof(),
		Waited: out.Time, Polls: out.Polls, Margin: history.StallLeast,
	}
}

// arrived is how long all relays have been at work since they were started.
func (d *drain) arrived() time.Duration {
	return history.Arrived(d.rec.history(), d.stalls, d.t.relayRole(), d.now.Sub(d.rec.start))
}
