package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// duplicates counts, since the last fault, how often the relays publish an event that the broker's log already has.
type duplicates struct {
	inLog   map[string]bool // by event id
	streaks map[destination]*PublishStreak
	total   int
}

// destination identifies an event on one topic. An event that is sent to several topics is not a duplicate.
type destination struct{ eventID, topic, key string }

// PublishStreak describes the publishes of one event to one topic since the last fault.
type PublishStreak struct {
	EventID string
	// Duplicates counts the publishes after the first.
	Duplicates  int
	First, Last time.Time
	// LastGap is the time between the last two publishes.
	LastGap time.Duration
	// WasInLog is true if the log had the event even before the first publish, as it can after a fault.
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

// observe takes an observation on a relay's link.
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

// PublishStreaks returns the streaks since the last fault and the total number of duplicates in them.
// It also reports whether a relay has a published message that it has not yet marked.
func (a *Activity) PublishStreaks() (streaks []PublishStreak, duplicates int, unmarked bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.duplicates.streaks {
		streaks = append(streaks, *s)
	}
	return streaks, a.duplicates.total, len(a.unmarked.byRelay) > 0
}
