package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// CountPolls returns the number of polls that the busiest publisher made between two times. The count shows that a
// relay is alive even if none of its polls is empty. For example, the relay may read a stuck row repeatedly, or
// its query may always return a row.
//
// The function counts the replies from Postgres separately for each statement label on each link, and returns the
// largest count. So a poll that consists of several statements counts once.
func CountPolls(h []Event, publisher faults.Role, from, until time.Duration) int {
	type request struct {
		link  string
		label label.Label
	}
	replies := map[request]int{}
	most := 0
	for _, e := range h {
		w := e.Wire
		if w == nil || e.At < from || e.At > until || w.What != WireReply || label.KindOf(w.Label) == label.KindConnect {
			continue
		}
		if IsLinkBetween(w.Link, publisher, faults.Postgres) {
			r := request{w.Link, label.Of(w.Label).WithoutIdle()}
			replies[r]++
			most = max(most, replies[r])
		}
	}
	return most
}

// hasPolledEnough reports whether a publisher has made ten times the number of polls in its delivery deadline,
// counting polls that were not empty too. The result is also true if the publisher never polled during
// [MaxTimeToConnect] plus ten times the deadline. An example is a client that only opens and closes connections.
func hasPolledEnough(h []Event, publisher faults.Role, p Promise, from, until time.Duration) bool {
	polls := CountPolls(h, publisher, from, until)
	return polls/10 >= p.Polls || polls == 0 && until-from >= MaxTimeToConnect+10*p.Time
}

// MinTimeWithoutTraffic is the minimum time without traffic after which the harness may conclude that a relay does not poll.
const MinTimeWithoutTraffic = 5 * time.Second

// hasStoppedPolling reports whether the publisher has sent nothing for so long that it cannot be polling. The silence
// must be long enough for ten times the number of polls in the delivery deadline. Such a relay either waits for
// notifications or has given up.
//
// The function uses the longest pause between two of the relay's polls as the poll interval. If a stall of the
// harness made that pause long, the required silence is longer too.
func hasStoppedPolling(h []Event, stalls []Stall, publisher faults.Role, p Promise, at time.Duration) bool {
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
		if w.What == WireReply && label.Of(w.Label).IsIdle() && ServerOf(w.Link) == faults.Postgres {
			if lastPoll > 0 {
				pause = max(pause, e.At-lastPoll)
			}
			lastPoll = e.At
		}
	}
	if lastMessage == 0 {
		return false
	}
	silence := ElapsedSinceLastStall(stalls, lastMessage, at)
	return silence >= MinTimeWithoutTraffic && silence/10 >= p.Time && silence/10 >= time.Duration(p.Polls)*pause
}
