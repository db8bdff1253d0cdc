package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// requeues tracks how often the consumers have got each event since its last publish, their last acknowledgement and the last fault.
type requeues map[faults.Role]map[string]streaksBySubscription

// streaksBySubscription tells apart the subscriptions of one program, which each get their own copy of an event.
type streaksBySubscription map[string]*streak

func (r requeues) observe(e *history.Event) {
	if e.Fault != nil || e.Probe != nil || e.Process != nil {
		clear(r)
	}
	w := e.Wire
	if w == nil || history.ServerOf(w.Link) != faults.Broker {
		return
	}
	switch program := history.ProgramBehind(w); {
	case program.Base() != faults.Consumer:
		for _, byEventID := range r {
			delete(byEventID, w.EventID)
		}
	case label.Of(w.Label) == label.Ack: // the consumer is working through copies
		delete(r, program)
	case w.What == history.WirePush && w.EventID != "":
		r.addDelivery(e.At, program, w)
	}
}

func (r requeues) addDelivery(at time.Duration, program faults.Role, w *history.Wire) {
	if r[program] == nil {
		r[program] = map[string]streaksBySubscription{}
	}
	if r[program][w.EventID] == nil {
		r[program][w.EventID] = streaksBySubscription{}
	}
	if streaks := r[program][w.EventID]; streaks[w.Consumer] == nil {
		streaks[w.Consumer] = &streak{firstAt: at, lastAt: at}
	} else {
		streaks[w.Consumer].add(at)
	}
}

// all yields each streak with the id of its event.
func (r requeues) all(yield func(string, *streak) bool) {
	for _, byEventID := range r {
		for id, streaks := range byEventID {
			for _, s := range streaks {
				if !yield(id, s) {
					return
				}
			}
		}
	}
}

// requeuedEvent returns an event that a consumer gets again and again although no effect is missing, and by when it would get it
// next. A consumer that backs off for longer than the delivery deadline is not followed, because it may yet give up.
func (f *Fold) requeuedEvent(now time.Duration) (eventID string, nextBy time.Duration, isEndless bool) {
	if f.ledgers.isAnythingMissing() {
		return "", 0, false
	}
	most := 1 // one redelivery is ordinary
	if !f.ledgers.isBacklogEmpty() {
		most = -1
	}
	for id, s := range f.consumers.requeues.all {
		end := max(s.lastAt, f.health.lastStallEnd) + f.Limits.Deadline.Time
		isFirst := s.duplicates > most || s.duplicates == most && id < eventID
		if now <= end && isFirst {
			eventID, nextBy, most = id, end, s.duplicates
			isEndless = s.duplicates >= history.MinEndlessDeliveries && f.hasLastedTooLong(s, s.duplicates, now)
		}
	}
	return eventID, nextBy, isEndless
}

// endlessRequeue returns the id of an event that a consumer never finishes with, or "".
func (f *Fold) endlessRequeue(now time.Duration) string {
	if eventID, _, isEndless := f.requeuedEvent(now); isEndless {
		return eventID
	}
	return ""
}
