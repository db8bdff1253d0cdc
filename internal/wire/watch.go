package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
)

// watchList indexes the trigger points of the scheduled faults by label, so that each request can be matched
// quickly.
type watchList struct {
	byLabel map[string][]*watch
	// unanswered holds the points at which a fault fires while the proxy withholds the reply.
	unanswered map[string][]unansweredWatch
}

// unansweredWatch is a fault's trigger point at the moment "unanswered". Only the reply shows whether a request is
// idle. So a point with the label "select outbox idle" is also listed under "select outbox", with expectsIdleReply
// set.
type unansweredWatch struct {
	*watch
	idle bool
}

func newWatchList() watchList {
	return watchList{map[string][]*watch{}, map[string][]unansweredWatch{}}
}

// pointsOf returns the points in the fields At, Until and Drop of a fault, each with its purpose.
func pointsOf(f faults.Fault) (ws []watch) {
	add := func(u pointUse, p faults.Point) {
		if p.N == 0 {
			p.N = 1
		}
		if u == useDrop {
			p.Moment = faults.Before
		}
		ws = append(ws, watch{use: u, point: p})
	}
	if f.At != nil {
		add(useAt, *f.At)
	}
	if f.Until != nil {
		add(useUntil, *f.Until)
	}
	for _, p := range f.Drop {
		add(useDrop, p)
	}
	return ws
}

func (l watchList) add(w *watch) {
	name := w.point.Label
	l.byLabel[name] = append(l.byLabel[name], w)
	if w.use != useAt || w.point.Moment != faults.Unanswered {
		return
	}
	l.unanswered[name] = append(l.unanswered[name], unansweredWatch{w, false})
	if plain := string(label.Of(name).WithoutIdle()); plain != name {
		l.unanswered[plain] = append(l.unanswered[plain], unansweredWatch{w, true})
	}
}

// mayFireUnanswered reports whether a fault may fire when the reply to x arrives. If so, the proxy must withhold
// the reply until all of it has arrived.
func (l watchList) mayFireUnanswered(c *conn, x *exchange) bool {
	for _, w := range l.unanswered[x.label] {
		switch {
		case w.fault.state != StateArmed:
		case !w.idle:
			if w.matches(c.link.name, x.n) {
				return true
			}
		case !x.labelFinal && w.mayAnswerIdle(c.link.name, c.peek(w.point.Label)):
			return true
		}
	}
	return false
}

// match fires or releases the faults whose point matches the event m at the given moment. The first result lists
// the faults that fired, which the caller must announce. The second result lists the faults that hold back the
// event's frame.
func (l watchList) match(c *conn, m *numberedEvent, moment faults.Moment) (fires, holders []*armedFault) {
	for _, w := range l.byLabel[m.label] {
		if w.point.Moment != moment || !w.matches(c.link.name, m.n) {
			continue
		}
		f := w.fault
		switch w.use {
		case useUntil:
			f.release()
		case useDrop:
			if f.state == StateArmed {
				holders = append(holders, f)
			}
		case useAt:
			if f.state != StateArmed || c.board.closed || f.timer != nil {
				continue
			}
			if f.postpone(c, m) {
				holders = append(holders, f)
				continue
			}
			if !f.fire(c, m) {
				continue
			}
			fires = append(fires, f)
			if f.fault.Keeps() {
				holders = append(holders, f)
			}
		}
	}
	return fires, holders
}

// pointUse is the purpose of a point within its fault: to fire the fault, to release a hold, or to drop a message.
type pointUse uint8

const (
	useAt    pointUse = iota // the fault fires there
	useUntil                 // a hold is released there
	useDrop                  // the message is kept back, for the fault to drop
)

// watch is a point that a scheduled fault waits for.
type watch struct {
	fault *armedFault
	use   pointUse
	point faults.Point
}

// matches reports whether the point refers to the request with the number n on the link. The caller has already
// compared the label and the moment.
func (w *watch) matches(link faults.Link, n occurrence) bool {
	return w.point.Link.Matches(link) && w.point.N == w.occurrenceInScope(n)
}

// mayAnswerIdle reports whether a future idle request could still get the number that this point waits for.
func (w *watch) mayAnswerIdle(link faults.Link, next occurrence) bool {
	return w.point.Link.Matches(link) && w.point.N >= w.occurrenceInScope(next)
}

// occurrenceInScope returns the request number to compare with the point. For a wildcard such as relay.*, that is
// the count across all replicas. Otherwise it is the count on the link.
func (w *watch) occurrenceInScope(n occurrence) int {
	if w.point.Link.Index == faults.Any {
		return n.role
	}
	return n.link
}
