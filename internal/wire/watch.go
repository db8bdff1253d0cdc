package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// triggerIndex indexes the trigger points of the scheduled faults by label, so that each request can be matched
// quickly.
type triggerIndex struct {
	triggersByLabel map[string][]*faultTrigger
	// replyTriggersByLabel holds the points at which a fault fires while the proxy withholds the reply.
	replyTriggersByLabel map[string][]replyTrigger
}

// replyTrigger is a fault's trigger point at the moment "unanswered". Only the reply shows whether a request is
// idle. So a point with the label "select outbox idle" is also listed under "select outbox", with expectsIdleReply
// set.
type replyTrigger struct {
	*faultTrigger
	expectsIdleReply bool
}

func newTriggerIndex() triggerIndex {
	return triggerIndex{map[string][]*faultTrigger{}, map[string][]replyTrigger{}}
}

// triggersOfFault returns the points in a fault's fields At, Until and Drop. Each result also says whether its
// point fires the fault, releases a hold or drops a message.
func triggersOfFault(f faults.Fault) (ws []faultTrigger) {
	add := func(u triggerPurpose, p faults.Point) {
		if p.N == 0 {
			p.N = 1
		}
		if u == purposeDrop {
			p.Moment = faults.Before
		}
		ws = append(ws, faultTrigger{purpose: u, point: p, awaitsCall: p.For != ""})
	}
	if f.At != nil {
		add(purposeFire, *f.At)
	}
	if f.Until != nil {
		add(purposeRelease, *f.Until)
	}
	for _, p := range f.Drop {
		add(purposeDrop, p)
	}
	return ws
}

func (l triggerIndex) add(w *faultTrigger) {
	name := w.point.Label
	l.triggersByLabel[name] = append(l.triggersByLabel[name], w)
	if w.purpose != purposeFire || w.point.Moment != faults.Unanswered {
		return
	}
	l.replyTriggersByLabel[name] = append(l.replyTriggersByLabel[name], replyTrigger{w, false})
	if plain := string(label.Of(name).WithoutIdle()); plain != name {
		l.replyTriggersByLabel[plain] = append(l.replyTriggersByLabel[plain], replyTrigger{w, true})
	}
}

// mayFireOnReply reports whether a fault may fire when the reply to x arrives. If so, the proxy must withhold
// the reply until all of it has arrived.
func (l triggerIndex) mayFireOnReply(c *conn, x *exchange) bool {
	for _, w := range l.replyTriggersByLabel[x.label] {
		switch {
		case w.fault.state != StateArmed:
		case !w.expectsIdleReply:
			if w.matches(c.link.name, x, x.sequenceNumber) {
				return true
			}
		case !x.isLabelFinal && w.mayMatchLater(c.link.name, c.peekNextNumber(w.point.Label)):
			return true
		}
	}
	return false
}

// fireMatchingFaults fires or releases the faults whose point matches the event m at the given moment. The first
// result lists the faults that fired, which the caller must report. The second result lists the faults that hold
// back the event's frame.
func (l triggerIndex) fireMatchingFaults(c *conn, m *numberedEvent, moment faults.Moment) (fires, holders []*armedFault) {
	for _, w := range l.triggersByLabel[m.label] {
		if w.point.Moment != moment || !w.matches(c.link.name, m.exchange, m.number) {
			continue
		}
		f := w.fault
		switch w.purpose {
		case purposeRelease:
			f.releaseHeldRequest()
		case purposeDrop:
			if f.state == StateArmed {
				holders = append(holders, f)
			}
		case purposeFire:
			if f.state != StateArmed || c.board.closed || f.timer != nil {
				continue
			}
			if f.postponeForEarlierReplies(c, m) {
				holders = append(holders, f)
				continue
			}
			if !f.fire(c, m) {
				continue
			}
			fires = append(fires, f)
			if f.fault.Keeps() || f.actsOnServer() {
				holders = append(holders, f)
			}
		}
	}
	return fires, holders
}

// triggerPurpose is the purpose of a point within its fault: to fire the fault, to release a hold, or to drop a message.
type triggerPurpose uint8

const (
	purposeFire    triggerPurpose = iota // the fault fires at this point
	purposeRelease                       // a hold is released at this point
	purposeDrop                          // the proxy holds back the message at this point, and the fault later drops it
)

// faultTrigger is a request stage (a [faults.Point]) that a scheduled fault waits for.
type faultTrigger struct {
	fault   *armedFault
	purpose triggerPurpose
	point   faults.Point
	// ignoredCount is the number of exchanges that fit the point, and came before its segment or belong to another call.
	ignoredCount int
	// awaitsCall is true until the app gets the call that the point is for.
	awaitsCall bool
}

// matches reports whether the point refers to the request with the number n on the link. The caller has already
// compared the label and the moment. For a message without a reply, x is nil.
func (w *faultTrigger) matches(link faults.Link, x *exchange, n requestSequenceNumbers) bool {
	if x != nil && !w.point.Of.IsZero() {
		n = x.numbersByAccess[w.point.Of]
	}
	return w.isCounting(link) && w.point.N+w.ignoredCount == w.numberToCompare(n)
}

// mayMatchLater reports whether a future request could still get the number that this point waits for.
func (w *faultTrigger) mayMatchLater(link faults.Link, next requestSequenceNumbers) bool {
	return w.isCounting(link) && w.point.N+w.ignoredCount >= w.numberToCompare(next)
}

func (w *faultTrigger) isCounting(link faults.Link) bool {
	return !w.awaitsCall && w.point.Link.Matches(link)
}

// numberToCompare returns the request number to compare with the point. For a wildcard such as relay.*, that is
// the count across all replicas. Otherwise it is the count on the link.
func (w *faultTrigger) numberToCompare(n requestSequenceNumbers) int {
	if w.point.Link.Index == faults.Any {
		return n.acrossReplicas
	}
	return n.onLink
}
