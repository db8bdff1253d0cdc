package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
)

// CountPolls counts the polls of the busiest publisher between two moments. It shows that a relay is alive even if no
// poll comes back empty, as when the relay reads a stuck row again and again, or when its query always returns a
// row.
//
// The result is the largest number of replies that one label had from Postgres on one link. So a poll of several
// statements counts once.
func CountPolls(h []Event, publisher faults.Role, from, until time.Duration) int {
	type request struct {
		link  string
		label label.Label
	}
	replies := map[request]int{}
	most := 0
	for _, e := range h {
		w := e.Wire
		if w == nil || e.At < from || e.At > until || w.What != WireReply || label.Of(w.Label) == label.Connect {
			continue
		}
		if Joins(w.Link, publisher, faults.Postgres) {
			r := request{w.Link, label.Of(w.Label).WithoutIdle()}
			replies[r]++
			most = max(most, replies[r])
		}
	}
	return most
}

// polledEnough reports whether a publisher has used up ten times the polls of its deadline, although no poll came
// back empty. That is also true of a publisher that never polled in [MaxAbsence] plus ten times the deadline, such
// as a client that opens and closes connections for ever.
func polledEnough(h []Event, publisher faults.Role, p Promise, from, until time.Duration) bool {
	polls := CountPolls(h, publisher, from, until)
	return polls/10 >= p.Polls || polls == 0 && until-from >= MaxAbsence+10*p.Time
}

// MinSilence is the shortest silence on a relay's links that shows that the relay does not poll.
const MinSilence = 5 * time.Second

// stoppedPolling reports whether the publisher's links were silent for so long that a polling relay would have made
// ten times the polls of its deadline. A relay that waits for notifications never polls, and a relay that gave up
// has stopped polling.
//
// The poll interval is taken to be the longest pause between two of the relay's polls. If a stall of the harness
// made that pause long, the silence has to be longer, too.
func stoppedPolling(h []Event, stalls []Stall, publisher faults.Role, p Promise, at time.Duration) bool {
	var lastMessage, lastPoll, pause time.Duration
	for _, e := range h {
		if e.Process != nil && e.Process.What == ProcessStarted && RoleOf(e.Process.Instance) == publisher {
			lastPoll = 0 // a restart is not a pause between polls: its length depends on the machine
		}
		w := e.Wire
		if w == nil || RoleOf(w.Link) != publisher || w.What == WireOpen || w.What == WireClose {
			continue
		}
		lastMessage = e.At
		if w.What == WireReply && label.Of(w.Label).Idle() && ServerOf(w.Link) == faults.Postgres {
			if lastPoll > 0 {
				pause = max(pause, e.At-lastPoll)
			}
			lastPoll = e.At
		}
	}
	if lastMessage == 0 {
		return false
	}
	silence := CountedTime(stalls, lastMessage, at)
	return silence >= MinSilence && silence/10 >= p.Time && silence/10 >= time.Duration(p.Polls)*pause
}
