package history

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Poll is one run of a statement with which a role may have looked for work. Nothing on the wire marks a statement as
// a poll, so every completed exchange with Postgres may be one, except for the handshake. A poll counts even if it finds
// a row, because a relay may read a row again and again that it does not publish.
//
// This wide definition is the one for waits and verdicts. Code that names the poll to a person narrows it with
// [Poll.CanFindRows] or [Poll.ReadsOrClaimsRows].
type Poll struct {
	PollStatement
	// FoundNothing means that the statement neither found nor changed anything new.
	FoundNothing bool
}

// PollStatement is what the runs of one statement on one link have in common.
type PollStatement struct {
	Link  string
	Label label.Label // without the idle suffix
	SQL   uint32      // see [Wire.SQL]
}

// IsPoll reports whether the event, which completes an exchange, may be the end of a [Poll].
func IsPoll(w *Wire) bool {
	return ServerOf(w.Link) == faults.Postgres && label.KindOf(w.Label) != label.KindConnect
}

// PollOf returns the poll that the event completes.
func PollOf(w *Wire) Poll {
	l := label.Of(w.Label)
	return Poll{PollStatement{w.Link, l.WithoutIdle(), w.SQL}, l.IsIdle()}
}

// Poll returns the exchange as a poll, and whether it may be one. An exchange without an answer has no SQL digest.
func (x *Exchange) Poll() (Poll, bool) {
	w := *cmp.Or(x.Answer, x.First).Wire
	w.Label = string(x.Label) // an answer may leave the label out
	return PollOf(&w), IsPoll(&w)
}

// WithAnySQL returns the statement that stands for all statements with the same label on the link.
func (s PollStatement) WithAnySQL() PollStatement {
	s.SQL = 0
	return s
}

// CanFindRows reports whether the statement is neither an insert, nor the beginning or the end of a transaction.
func (p Poll) CanFindRows() bool { return p.Label.CanFindRows() }

// ReadsOrClaimsRows reports whether the statement selects from, or updates, a table or a function.
func (p Poll) ReadsOrClaimsRows() bool {
	kind := p.Label.Kind()
	return (kind == label.KindSelect || kind == label.KindUpdate) && p.Label.HasObject()
}

// CountPolls returns the number of polls that the busiest publisher made between two times. The count shows that a
// relay is alive even if none of its polls is empty.
//
// The result is the count of the most frequent statement, so a poll that consists of several statements counts once.
// It serves histories without probes, whose releases told statements apart only by their labels.
func CountPolls(h []Event, publisher faults.Role, from, until time.Duration) (most int) {
	counts := map[PollStatement]int{}
	for _, e := range h {
		if w := e.Wire; w != nil && e.At >= from && e.At <= until && w.What == WireReply && RoleOf(w.Link) == publisher && IsPoll(w) {
			statement := PollOf(w).WithAnySQL()
			counts[statement]++
			most = max(most, counts[statement])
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
		if w.What == WireReply && IsPoll(w) && PollOf(w).FoundNothing {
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

// StatementsIdleBetweenCalls returns the [Wire.SQL] of the reads of a role's own tables that have found nothing while no call was open.
func StatementsIdleBetweenCalls(h []Event, role faults.Role) map[uint32]bool {
	found, openCalls := map[uint32]bool{}, 0
	for _, e := range h {
		switch {
		case e.Call != nil:
			openCalls++
		case e.Answer != nil:
			openCalls--
		case e.Wire != nil && openCalls == 0 && RoleOf(e.Wire.Link) == role:
			if l := label.Of(e.Wire.Label); l.IsIdle() && l.ReadsOwnTable() && e.Wire.SQL != 0 {
				found[e.Wire.SQL] = true
			}
		}
	}
	return found
}
