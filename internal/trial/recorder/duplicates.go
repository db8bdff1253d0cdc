package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// duplicates tracks how often the relays publish an event that is already in the broker's log. Each fault resets
// the counts.
type duplicates struct {
	inLog   map[string]bool // by event id
	streaks map[destination]*PublishStreak
	total   int
}

// destination identifies an event on one topic. An event that is sent to several topics is not a duplicate.
type destination struct{ eventID, topic, key string }

// PublishStreak describes how often and when one event was published to one topic after the last fault.
type PublishStreak struct {
	EventID string
	// Duplicates is the number of publishes after the first one.
	Duplicates  int
	First, Last time.Time
	// LastGap is the time between the last two publishes.
	LastGap time.Duration
	// WasInLog is true if the broker's log already had the event before the first publish of this streak. This can
	// happen after a fault.
	WasInLog bool
}

func newDuplicates() duplicates {
	return duplicates{inLog: map[string]bool{}, streaks: map[destination]*PublishStreak{}}
}

func (d *duplicates) add(e properties.Event) {
	switch {
	case e.Fault != nil:
		clear(d.streaks)
		d.total = 0
	case e.Ledger != nil:
		for _, m := range e.Ledger.Log {
			d.inLog[m.EventID] = m.EventID != "" && m.Order != ""
		}
	}
}

// observe updates the counts with an observation from a relay's link.
func (d *duplicates) observe(o wire.Observation, w *properties.Wire, now time.Time) {
	if !IsPublish(o) {
		return
	}
	for _, c := range w.Carried() {
		to := destination{c.EventID, o.Event.Message.Subject, o.Event.Message.Key}
		if s := d.streaks[to]; s != nil && d.inLog[c.EventID] {
			s.Duplicates, s.LastGap, s.Last = s.Duplicates+1, now.Sub(s.Last), now
			d.total++
		} else {
			d.streaks[to] = &PublishStreak{EventID: c.EventID, First: now, Last: now, WasInLog: d.inLog[c.EventID]}
		}
	}
}

// PublishStreaks returns a [PublishStreak] for each event and topic after the last fault, and the total number of
// duplicates. It also reports whether a relay has published a message and not yet marked it as sent.
func (a *Activity) PublishStreaks() (streaks []PublishStreak, duplicates int, unmarked bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.duplicates.streaks {
		streaks = append(streaks, *s)
	}
	return streaks, a.duplicates.total, len(a.unmarked.byRelay) > 0
}
