package outlook

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// dueTime is a time that a probe has seen and that has not moved for the role, which may be waiting for it.
type dueTime struct {
	what string
	// in is how far it was from the probe. It is 0 for a time in the past, which may be the start of a lease of any length.
	in time.Duration
	// fix says how a test can do without the wait. It is empty if the next probes show enough.
	fix string
}

// awaitDueTimes waits for the times that a trial can wait for. The result is a reason to give up if the role may be waiting for
// another.
func (p probeRules) awaitDueTimes() (whyUnknown string) {
	first := p.firstMove()
	for _, d := range append(p.dueTimesInRows(first), p.dueTimesInServices(first)...) {
		isNear := d.in <= p.Limits.shorten(LongestRealWait)
		if isNear {
			p.add(DueTime, d.what, first.at+cmp.Or(d.in, LongestRealWait)+p.Limits.deadlines(deadlinesAfterProbe))
		}
		if isOver := isNear && d.in > 0; !isOver && d.fix != "" && !p.Limits.Recheck {
			whyUnknown = cmp.Or(whyUnknown, d.explain(p.Role))
		}
	}
	return whyUnknown
}

func (d dueTime) explain(role faults.Role) string {
	text := fmt.Sprintf("the %s may be waiting for %s, which the harness cannot move", role, d.what)
	if d.in > 0 {
		text += fmt.Sprintf(", and which is %v away", d.in.Round(time.Minute))
	}
	return fmt.Sprintf("%s: %s at most %v in the test", text, d.fix, LongestRealWait)
}

func (p probeRules) dueTimesInRows(first probe) (list []dueTime) {
	// A relay that sleeps until a row is due, or whose rows could not be changed, needs the real time.
	isUnnoticed := first.Refused != "" || p.relays.polls.lastLookAt <= first.at && !p.HasSilentConn(p.Role)
	mayBePending := p.Kind.TakesRow() && p.mayBeOwing() && p.decidesVerdict()
	if mayBePending && isUnnoticed && first.Due > 0 {
		list = append(list, dueTime{what: "a time in a row", in: first.Due})
	}
	// A time in the past excuses nothing if the manifest has promised a deadline. Behind a silent connection, the row may only be locked.
	mayBeLeased := p.Limits.awaitsUnstatedTimers() && p.mayBeOwing() && !p.isSilent()
	for _, u := range first.Unmoved {
		// A relay that keeps trying locks and rewrites its rows during a move. Another step shows that the column can be moved.
		isRewritten := u.Due <= first.Moved && slices.ContainsFunc(p.probes, func(step probe) bool { return slices.Contains(step.Columns, u.Column) })
		if !isRewritten && (u.Due > 0 || mayBeLeased) {
			list = append(list, dueTime{"the time in " + u.Column, u.Due, "keep that time in a plain timestamptz column, or let the delay last"})
		}
	}
	return list
}

func outlastsLeases(p history.Probe) bool { return p.Moved >= LongestLease }

// SparedKeyTime returns the time to live up to which a time probe leaves a key in Redis alone. A living process may keep
// renewing a short key, as a heartbeat, and real time would never end that. Once the time has moved by a lease, all keys are such.
func SparedKeyTime(p history.Probe) time.Duration {
	switch {
	case outlastsLeases(p):
		return LongestLease
	case p.SparesLocks:
		return LongestRealWait
	}
	return slowTimerTime
}

// mayDeposeLivingLeader reports whether the end of a lock could hand the work to a replica that would never get it in real time.
// While no process has ended, the owner of every lock lives, and may keep renewing it.
func (f *Fold) mayDeposeLivingLeader(role faults.Role) bool {
	return role == f.publisher && !f.health.hasAnyProcessEnded && len(f.health.running(role)) > 1
}

func (p probeRules) dueTimesInServices(first probe) (list []dueTime) {
	if first.OnClock || outlastsLeases(first.Probe) { // the clock has ended every lease
		return nil
	}
	for _, s := range first.Services {
		what := "the expiry of a key in the side service " + s.Service
		if !s.WasRead && p.mayBeOwing() {
			list = append(list, dueTime{what: what, in: p.Limits.shorten(slowTimerTime)})
		}
		for _, expiry := range s.Expiries {
			// No probe ages a short lock. It may hold a job although the role owes nothing by its own account, as in a queue in Redis.
			if expiry <= SparedKeyTime(first.Probe) || !s.WasMoved && p.mayBeOwing() {
				list = append(list, dueTime{what, expiry, "let the target's keys live"})
			}
		}
	}
	return list
}

// mayBeOwing reports whether the role may still have work by its own account. It may settle that account first, and deliver afterwards.
func (p probeRules) mayBeOwing() bool {
	return !p.isSettled || !p.Limits.Recheck && p.now < p.inputsChangedAt+p.Limits.TenDeadlines()
}
