package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// requeues tracks how often the consumers have got each event since it was last published, and since the last fault.
type requeues map[string]map[subscriber]*streak

// subscriber tells apart those who each get their own copy of an event.
type subscriber struct {
	program faults.Role
	name    string
}

func (r requeues) observe(e *history.Event) {
	if e.Fault != nil || e.Probe != nil || e.Process != nil {
		clear(r)
	}
	w := e.Wire
	if w == nil || w.EventID == "" {
		return
	}
	if history.RoleOf(history.InstanceOf(w.Link)) != faults.Consumer {
		delete(r, w.EventID)
		return
	}
	if w.What != history.WirePush {
		return
	}
	if r[w.EventID] == nil {
		r[w.EventID] = map[subscriber]*streak{}
	}
	to := subscriber{history.ProgramOf(history.InstanceOf(w.Link)), w.Consumer}
	if s := r[w.EventID][to]; s != nil {
		s.add(e.At)
	} else {
		r[w.EventID][to] = &streak{firstAt: e.At, lastAt: e.At}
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
	for id, bySubscriber := range f.consumers.requeues {
		for _, s := range bySubscriber {
			end := max(s.lastAt, f.health.lastStallEnd) + f.Limits.Deadline.Time
			isFirst := s.duplicates > most || s.duplicates == most && id < eventID
			if now <= end && isFirst {
				eventID, nextBy, most = id, end, s.duplicates
				isEndless = s.duplicates >= history.MinEndlessDeliveries && f.hasLastedTooLong(s, s.duplicates, now)
			}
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
