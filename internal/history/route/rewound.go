package route

import (
	"bytes"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// A process remembers what a state that is put back under it does not have. This file finds the signs of that.

// ChangesOf returns what the app has committed for a call before its answer. Of the outbox it has only the added rows.
func (b Background) ChangesOf(call Call, a Activity) (changes []Change) {
	for _, row := range a.rowsOf(call) {
		if isMark := !row.Adds() && b.outbox.mayHoldOutputs(row); !isMark && !b.Changes[changeOf(row)] {
			changes = lists.AppendNew(changes, changeOf(row))
		}
	}
	return changes
}

// HasAll reports whether each of the changes was committed while the call was open.
func (a Activity) HasAll(changes []Change, call Call) bool {
	rows := a.rowsOf(call)
	return !slices.ContainsFunc(changes, func(c Change) bool {
		return !slices.ContainsFunc(rows, func(row outboxrow.Change) bool { return changeOf(row) == c })
	})
}

// TablesOfWork returns the SQL names of the tables in which the service has changed more than it does while it is idle.
func (b Background) TablesOfWork(a Activity) (names []string) {
	for _, c := range a.Commits {
		for _, row := range c.Changes {
			if !b.Changes[changeOf(row)] {
				names = lists.AppendNew(names, row.SQLName)
			}
		}
	}
	return names
}

// Backlog is what the earlier requests of a pass had left in the outbox at one moment. New processes find it when they start. A
// running one may not, because it has a cursor in its memory, or waits for a notification.
type Backlog struct {
	// waiting has the identities of the rows that the pass has gone on to change.
	waiting map[string]bool
	// hasUnsentRow means that a relay which changes no row had sent fewer messages than there were rows.
	hasUnsentRow bool
}

// BacklogAt needs the activity of the pass. The outbox tables add to those whose names say what they are.
func (b Background) BacklogAt(at time.Duration, pass Activity, outbox []string) Backlog {
	backlog, untouched := Backlog{waiting: map[string]bool{}}, map[string]bool{}
	for _, c := range pass.Commits {
		for _, row := range c.Changes {
			isOfOutbox := b.outbox.mayHoldOutputs(row) || slices.Contains(outbox, row.Table)
			switch id := row.Identity(); {
			case !isOfOutbox || b.Changes[changeOf(row)] && row.Adds():
			case row.Adds() && c.At < at:
				untouched[id] = true
			case untouched[id]:
				if delete(untouched, id); c.At >= at && c.At < at+b.RestTime {
					backlog.waiting[id] = true
				}
			}
		}
	}
	sentBefore := lists.Keep(pass.Sent, func(m Message) bool { return m.At < at })
	backlog.hasUnsentRow = len(eventsIn(sentBefore...)) < len(untouched)
	return backlog
}

// IsClearedBy reports whether the rest before a request has worked off the backlog, so that none of it is mixed into what follows.
func (b Backlog) IsClearedBy(rest, request Activity) bool {
	touched := rest.changedRows()
	for id := range b.waiting {
		if !touched[id] {
			return false
		}
	}
	for id := range request.changedRows() {
		if b.waiting[id] {
			return false
		}
	}
	return !b.hasUnsentRow || len(rest.Sent) > 0
}

func (a Activity) changedRows() map[string]bool {
	identities := map[string]bool{}
	for _, c := range a.Commits {
		for _, row := range c.Changes {
			identities[row.Identity()] = true
		}
	}
	return identities
}

// HasSentAllOf reports whether each message of the other activity is one of this one's too, byte for byte.
func (a Activity) HasSentAllOf(other Activity) bool {
	return !slices.ContainsFunc(other.Sent, func(m Message) bool {
		return !slices.ContainsFunc(a.Sent, func(own Message) bool { return own.Topic == m.Topic && bytes.Equal(own.Body, m.Body) })
	})
}

// Repeat is a request of a pass that was sent again alone, with all that has followed from it.
type Repeat struct {
	Of   PlayedRequest
	Call Call
	Activity
	// MayBeRemembered means that its processes may have had the request before.
	MayBeRemembered bool
}

// MissedStep returns a kind of step that a repeat may have left out, or "". The values in a pass often name the wrong request, so a
// kind counts only if the pass has it more often than the repeats explain.
func (b Background) MissedStep(p Pass, repeats []Repeat) string {
	if len(p.Requests) == 0 {
		return ""
	}
	explained, counts := map[string]int{}, make([]map[string]int, len(repeats))
	for i, r := range repeats {
		counts[i] = b.countKinds(Pass{Activity: r.Activity, Requests: []PlayedRequest{{Call: r.Call}}}.steps())
		footprint := b.FootprintOf(r.Of.Call, p.Activity)
		alike := lists.Keep(p.Requests, func(x PlayedRequest) bool {
			return x.Name == r.Of.Name && b.FootprintOf(x.Call, p.Activity) == footprint
		})
		for kind, n := range counts[i] {
			explained[kind] += n * len(alike)
		}
	}
	steps := p.steps()
	seen := b.countKinds(steps)
	for i, r := range repeats {
		index := slices.Index(p.Requests, r.Of)
		mayBeOwn := func(s step) bool {
			return slices.Contains(s.owners, index) || len(s.owners) == 0 && s.at >= r.Of.SentAt
		}
		for kind := range b.countKinds(lists.Keep(steps, mayBeOwn)) {
			if r.MayBeRemembered && counts[i][kind] == 0 && seen[kind] > explained[kind] {
				return kind
			}
		}
	}
	return ""
}

func (b Background) countKinds(steps []step) map[string]int {
	counts := map[string]int{}
	for _, s := range steps {
		for _, kind := range b.kindsOf(s) {
			counts[kind]++
		}
	}
	return counts
}
