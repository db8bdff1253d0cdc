package properties

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// settled says why the wait at the end is no evidence that what is missing
// will never come; empty when it is. The role is the one that had the work.
func (ix *index) settled(role string) string {
	if why := ix.unhealed(); why != "" {
		return why
	}
	if ix.drain == nil {
		return "the trial did not wait for the outbox to drain"
	}
	if ix.drain.Seq < ix.disturbed() {
		return "something was still struck, healed or started after the wait for the outbox"
	}
	if !ix.drain.Drain.Healthy {
		return because("not everything was healthy during the wait for the outbox", ix.drain.Drain.Why)
	}
	alive := map[string]bool{}
	for _, e := range ix.processes {
		if e.Seq < ix.drain.Seq && history.RoleOf(e.Process.Instance) == role {
			alive[e.Process.Instance] = !e.Process.Ended()
		}
	}
	for _, instance := range sortedKeys(alive) {
		if !alive[instance] {
			return instance + " did not run when the wait for the outbox ended"
		}
	}
	return ""
}

// publisher is the role that takes the outbox to the broker.
func (ix *index) publisher() string {
	if ix.relayInApp {
		return "app"
	}
	return "relay"
}

// drained says why the wait for the outbox does not prove that the event of
// the order will never come; empty when it proves it.
func (ix *index) drained(order string) string {
	if _, proven := ix.crashLoop(ix.publisher()); proven {
		return ix.committedInTime(order)
	}
	if why := ix.settled(ix.publisher()); why != "" {
		return why
	}
	d, p := ix.drain.Drain, ix.trial.Promise
	outlook := history.Outlook{
		Events: ix.h[:ix.drain.Seq-1], Stalls: ix.stalls, At: ix.drain.At, Publisher: ix.publisher(), Promise: p, Waited: ix.waited(), Polls: d.Polls}
	switch d.Basis {
	case BasisPendingZero:
		switch {
		case ix.stoodStill():
			return "the promised drain was not spent " + sinceStall
		case !ix.trial.Pending:
			return "the wait for the outbox ended on pending, and the target has no pending query"
		case ix.final[LedgerPending] != nil && *ix.final[LedgerPending].Ledger.Pending != 0:
			return "the wait for the outbox ended on pending, and its final reading is not 0"
		case outlook.Arrived() < p.Time:
			return "the promised drain was not spent " + sinceArrived
		}
	case BasisPromise:
		const unspent = "ten times the promised drain was not spent"
		switch short := outlook.Shortfall(); {
		case p.Time <= 0:
			return "the target promises no time for its drain"
		case short == history.ShortSinceHealthy && len(ix.stalls) > 0:
			return unspent + " " + sinceStall
		case short == history.ShortSinceHealthy:
			return unspent
		case short == history.ShortSinceStart:
			return unspent + " " + sinceArrived
		case short == history.ShortSinceReconnect:
			return unspent + " " + sinceReconnected
		}
	case BasisComplete:
		return "the wait for the outbox ended as complete, and an event is missing: the order committed later, or the log lost it"
	default:
		return because("the wait for the outbox ended without evidence", d.Why)
	}
	return ix.committedInTime(order)
}

const (
	sinceStall       = "since the harness last stood still"
	sinceArrived     = "since a process that publishes had started and connected to a server"
	sinceReconnected = "since a process that publishes was answered by a server again, from which a fault had parted it"
)

// waited is how much of the wait for the outbox counts.
func (ix *index) waited() time.Duration {
	d := ix.drain.Drain
	return min(d.Time, history.Waited(ix.stalls, ix.drain.At-d.Time, ix.drain.At))
}

// stoodStill reports whether the harness stood still so near to the end of the
// wait that not even the promise was spent once after it.
func (ix *index) stoodStill() bool {
	return len(ix.stalls) > 0 && ix.waited() < ix.trial.Promise.Time
}

// committedInTime says why the order may have committed too late for the wait
// to have had a chance of seeing its event; empty when it did not. A backend
// can commit seconds after its client died.
func (ix *index) committedInTime(order string) string {
	known := []*Event{ix.committed[order].event}
	if ix.answeredOK(order) {
		known = append(known, ix.answers[order])
	}
	if s := ix.placing(order); len(s.done) > 0 && !s.others {
		known = append(known, s.done[0].Answer)
	}
	for _, e := range known {
		if e.Seq > ix.drain.Seq {
			continue
		}
		if ix.drain.Drain.Basis == BasisPendingZero || history.Waited(ix.stalls, e.At, ix.drain.At)/10 >= ix.trial.Promise.Time {
			return ""
		}
	}
	return "it may have committed too late for the wait for the outbox to see its event"
}
