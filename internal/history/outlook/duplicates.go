package outlook

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// duplicates tracks the signs that a relay will publish an event again, or keeps doing so.
type duplicates struct {
	// unmarkedByRelay holds the events that a relay has published and not yet marked as sent. A fault or a restart
	// moves them to interrupted. They are published again when the lease on their rows ends, and the relays look idle
	// until then.
	unmarkedByRelay    map[string]map[history.Carried]bool
	interrupted        map[history.Carried]bool
	hasOpenWriteByConn map[int]bool

	// A relay that has claimed rows may need seconds to connect for its first publish. Meanwhile another relay can
	// finish the same rows. A statement is known to claim rows if a relay published right after it. Only its first
	// result counts, because a connection pool's ping returns a row every time.
	isClaim              map[string]bool
	firstResultsByRelay  map[string]map[string]time.Duration
	lastStatementByRelay map[string]string
	hasPublishedByRelay  map[string]bool

	// streaks and count describe the publishes after the last fault.
	streaks map[destination]*streak
	count   int
}

// destination identifies an event on one topic. An event that goes to several topics is not a duplicate.
type destination struct {
	eventID, route string
	// renamedAt is set in place of the route for the copies with new ids, because a route may depend on the id.
	renamedAt faults.Server
}

// streak describes how often and when one event was published to one topic, or delivered to one subscriber.
type streak struct {
	duplicates               int
	firstAt, lastAt, lastGap time.Duration
	wasInLogBefore           bool
}

func (s *streak) add(at time.Duration) {
	s.duplicates, s.lastGap, s.lastAt = s.duplicates+1, at-s.lastAt, at
}

func newDuplicates() duplicates {
	return duplicates{
		unmarkedByRelay: map[string]map[history.Carried]bool{}, interrupted: map[history.Carried]bool{}, hasOpenWriteByConn: map[int]bool{},
		isClaim: map[string]bool{}, firstResultsByRelay: map[string]map[string]time.Duration{}, lastStatementByRelay: map[string]string{},
		hasPublishedByRelay: map[string]bool{}, streaks: map[destination]*streak{},
	}
}

func (d *duplicates) observeWire(at time.Duration, w *history.Wire, l *ledgers) {
	relay, name := history.InstanceOf(w.Link), label.Of(w.Label)
	switch toBroker := history.ServerOf(w.Link) == faults.Broker; {
	case toBroker && name.Kind().IsPublish() && (w.What == history.WireRequest || w.What == history.WireOneWay):
		d.observePublish(at, w, l)
	case toBroker:
	case w.What == history.WireOneWay && !name.IsIdle(): // the relay confirms a position of its replication slot
		delete(d.unmarkedByRelay, relay)
	case w.What == history.WireReply || w.What == history.WireAnswered: // a commit counts even if its reply is lost
		wrote := d.hasOpenWriteByConn[w.Conn] || w.Write
		d.hasOpenWriteByConn[w.Conn] = wrote && w.Ended == ""
		if wrote && w.Ended == history.EndedCommit {
			delete(d.unmarkedByRelay, relay)
		}
	}
}

func (d *duplicates) observePublish(at time.Duration, w *history.Wire, l *ledgers) {
	// A poison event is never marked as sent, and its retries are no duplicates.
	events := slices.DeleteFunc(w.Carried(), func(event history.Carried) bool { return l.observePoisonAttempt(at, event) })
	isOnlyPoison := len(events) == 0 && w.Order != ""
	if l.poison.isOnlyRetrying = isOnlyPoison && len(d.unmarkedByRelay) == 0; isOnlyPoison {
		return
	}
	relay, message := history.InstanceOf(w.Link), history.Carried{Order: w.Order, EventID: w.EventID}
	if d.unmarkedByRelay[relay] == nil {
		d.unmarkedByRelay[relay] = map[history.Carried]bool{}
	}
	d.unmarkedByRelay[relay][message] = true
	delete(d.interrupted, message)
	for _, event := range events {
		server := history.ExactServerOf(w.Link)
		to, isInLog := destination{eventID: event.EventID, route: w.Route}, l.isInLogOf(server, event.EventID)
		if s := d.streaks[to]; s != nil && isInLog {
			s.add(at)
			d.count++
		} else {
			d.streaks[to] = &streak{firstAt: at, lastAt: at, wasInLogBefore: isInLog}
			l.repeats.at(server).onRepeatByID[event.EventID] = func(originalID string) {
				d.addRenamedCopy(to, destination{eventID: originalID, renamedAt: server})
			}
		}
	}
}

// addRenamedCopy counts a publish as a duplicate of an event with another id.
func (d *duplicates) addRenamedCopy(renamed, original destination) {
	publish := d.streaks[renamed]
	if publish == nil { // a fault has come since then
		return
	}
	if d.streaks[original] == nil {
		d.streaks[original] = &streak{firstAt: publish.firstAt, lastAt: publish.firstAt}
		if first := d.streaks[destination{eventID: original.eventID, route: renamed.route}]; first != nil {
			d.streaks[original].lastAt = first.lastAt // the first gap says when to expect the next copy
		}
	}
	s := d.streaks[original]
	s.add(max(s.lastAt, publish.firstAt))
	d.count++
}

// observeWork notes a completed exchange that returned rows, changed rows or published.
func (d *duplicates) observeWork(at time.Duration, w *history.Wire) {
	switch relay := history.InstanceOf(w.Link); {
	case d.hasPublishedByRelay[relay]:
	case label.KindOf(w.Label).IsPublish():
		d.isClaim[d.lastStatementByRelay[relay]], d.hasPublishedByRelay[relay] = true, true
		delete(d.firstResultsByRelay, relay)
	case w.What == history.WireReply && history.ServerOf(w.Link) == faults.Postgres && w.Rows > 0:
		if d.firstResultsByRelay[relay] == nil {
			d.firstResultsByRelay[relay] = map[string]time.Duration{}
		}
		if _, known := d.firstResultsByRelay[relay][w.Label]; !known {
			d.firstResultsByRelay[relay][w.Label], d.lastStatementByRelay[relay] = at, w.Label
		}
	}
}

func (d *duplicates) observeFault(fault *history.Fault) {
	if d.forgetStreaks(); fault.What == history.FaultFired {
		d.interrupt(history.InstanceOf(fault.On))
	}
}

func (d *duplicates) forgetStreaks() {
	clear(d.streaks)
	d.count = 0
}

func (d *duplicates) observeRestart(relay string) {
	d.interrupt(relay)
	delete(d.firstResultsByRelay, relay)
	delete(d.hasPublishedByRelay, relay)
}

func (d *duplicates) interrupt(relay string) {
	maps.Copy(d.interrupted, d.unmarkedByRelay[relay])
	delete(d.unmarkedByRelay, relay)
}

// lastAt returns when a relay last published a duplicate, or 0.
func (d *duplicates) lastAt() (last time.Duration) {
	for _, s := range d.streaks {
		if s.duplicates > 0 {
			last = max(last, s.lastAt)
		}
	}
	return last
}

// lastClaimBeforeFirstPublish returns when a relay that has not published anything last claimed rows.
func (d *duplicates) lastClaimBeforeFirstPublish() (last time.Duration, found bool) {
	for _, results := range d.firstResultsByRelay {
		for statement, at := range results {
			if d.isClaim[statement] {
				last, found = max(last, at), true
			}
		}
	}
	return last, found
}

// streakEnd returns until when a relay may publish the streak's event again. It returns 0 if nothing suggests that.
func (f *Fold) streakEnd(s *streak) time.Duration {
	// A row that is not marked as sent is published again when its lease ends, within the delivery deadline.
	isDue := s.wasInLogBefore && len(f.relays.duplicates.unmarkedByRelay) > 0
	if pending := f.ledgers.pendingBesidePoison(); pending != nil {
		isDue = *pending > 0
	}
	if s.duplicates == 0 && !isDue {
		return 0
	}
	if f.schedule != nil && s.lastAt > f.schedule.lastAttemptBeganAt { // only the next run shows whether the streak goes on
		return s.lastAt + f.schedule.Every + callTime
	}
	return max(s.lastAt, f.health.lastStallEnd) + max(f.Limits.Deadline.Time, 3*s.lastGap)
}

// endlessDuplicate returns the id of an event that the relays keep publishing although the broker has it, or "".
func (f *Fold) endlessDuplicate(now time.Duration) (eventID string) {
	d, longest := &f.relays.duplicates, &streak{duplicates: history.MinFailedAttempts, firstAt: Indefinitely}
	if d.count < longest.duplicates || len(f.ledgers.events.missing) > 0 {
		return ""
	}
	for to, s := range d.streaks {
		counted := *s
		if to.renamedAt != "" { // a request may have many equal rows, such as one for each recipient
			counted.firstAt = max(s.firstAt, f.ledgers.pendingLow.reachedAt)
		}
		isEndless := now <= f.streakEnd(s) && f.hasLastedTooLong(&counted, d.count, now)
		// Ids are often random, and a replay should name the same order.
		if isEndless && cmp.Or(longest.duplicates-s.duplicates, cmp.Compare(s.firstAt, longest.firstAt), cmp.Compare(to.eventID, eventID)) < 0 {
			eventID, longest = to.eventID, s
		}
	}
	return eventID
}

// hasLastedTooLong reports whether a streak counts as endless. The count is that of all duplicates which go with it.
func (f *Fold) hasLastedTooLong(s *streak, count int, now time.Duration) bool {
	const minPeriods, longEnough = 3, 30 * time.Minute // ten periods of a slow schedule would outlast the trial
	periods := max(minPeriods*f.schedule.period(), min(deadlinesUntilProbe*f.schedule.period(), longEnough))
	duration, limit := s.lastAt-max(s.firstAt, f.calmSince(now)), f.Limits.shorten(max(endlessDuplicatesTime, f.Limits.TenDeadlines(), periods))
	return duration >= limit || duration >= f.Limits.Deadline.Time && count >= duplicateFlood
}

// IsRepublishing reports whether a relay has just published a duplicate that no fault explains.
func (p Pace) IsRepublishing(now time.Duration) bool {
	return p.fold.relays.duplicates.count > 0 && now < p.fold.relays.lastWorkAt+p.fold.Limits.Deadline.Time
}
