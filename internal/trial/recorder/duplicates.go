package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// duplicateTracker tracks how often the relays publish an event that is already in the broker's log. Each fault resets
// the counts.
type duplicateTracker struct {
	eventIDsInBrokerLog    map[string]bool // by event id
	publishesByDestination map[eventDestination]*RepeatedPublish
	totalDuplicates        int
}

// eventDestination identifies an event on one topic. An event that is sent to several topics is not a duplicate.
type eventDestination struct{ eventID, topic, key string }

// RepeatedPublish describes how often and when one event was published to one topic after the last fault.
type RepeatedPublish struct {
	EventID string
	// DuplicateCount is the number of publishes after the first one.
	DuplicateCount                int
	FirstPublishAt, LastPublishAt time.Time
	// LastPublishInterval is the time between the last two publishes.
	LastPublishInterval time.Duration
	// WasAlreadyInBrokerLog is true if the broker's log already had the event before the first of these publishes.
	// This can happen after a fault.
	WasAlreadyInBrokerLog bool
}

func newDuplicateTracker() duplicateTracker {
	return duplicateTracker{eventIDsInBrokerLog: map[string]bool{}, publishesByDestination: map[eventDestination]*RepeatedPublish{}}
}

func (d *duplicateTracker) observeHistoryEvent(e properties.Event) {
	switch {
	case e.Fault != nil:
		clear(d.publishesByDestination)
		d.totalDuplicates = 0
	case e.Ledger != nil:
		for _, m := range e.Ledger.Log {
			d.eventIDsInBrokerLog[m.EventID] = m.EventID != "" && m.Order != ""
		}
	}
}

// observe updates the counts with an observation from a relay's link.
func (d *duplicateTracker) observe(o wire.Observation, w *properties.Wire, now time.Time) {
	if !IsPublish(o) {
		return
	}
	for _, c := range w.Carried() {
		to := eventDestination{c.EventID, o.Event.Message.Subject, o.Event.Message.Key}
		if s := d.publishesByDestination[to]; s != nil && d.eventIDsInBrokerLog[c.EventID] {
			s.DuplicateCount, s.LastPublishInterval, s.LastPublishAt = s.DuplicateCount+1, now.Sub(s.LastPublishAt), now
			d.totalDuplicates++
		} else {
			d.publishesByDestination[to] = &RepeatedPublish{EventID: c.EventID, FirstPublishAt: now, LastPublishAt: now, WasAlreadyInBrokerLog: d.eventIDsInBrokerLog[c.EventID]}
		}
	}
}

// RepeatedPublishes returns a [RepeatedPublish] for each event and topic after the last fault, and the total number of
// duplicates. It also reports whether a relay has published a message and not yet marked it as sent.
func (a *Activity) RepeatedPublishes() (streaks []RepeatedPublish, duplicates int, unmarked bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.duplicatePublishes.publishesByDestination {
		streaks = append(streaks, *s)
	}
	return streaks, a.duplicatePublishes.totalDuplicates, len(a.unmarkedEvents.messagesByRelay) > 0
}
