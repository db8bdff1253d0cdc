package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Outlook is the state of a wait for the outbox at one moment. A trial uses it to decide whether
// to go on waiting, and the rules use it again when they judge. So a wait never ends on evidence
// that the rules would reject.
type Outlook struct {
	// Events are the history until At.
	Events []Event
	Stalls []Stall
	At     time.Duration
	// Publisher is the role that publishes the events, and Promise is its delivery deadline.
	Publisher faults.Role
	Promise   Promise
	// Waited is how long everything has been healthy. Polls counts the idle polls in that time.
	Waited time.Duration
	Polls  int
	// Margin allows for the rules, which count back from the end of the wait and may therefore
	// take its start to be later by this much.
	Margin time.Duration
}

// Shortfall is a reason why a missing event cannot be called lost yet.
type Shortfall int

// Each shortfall names a period that is still shorter than ten times the delivery deadline.
const (
	NoShortfall         Shortfall = iota
	ShortSinceHealthy             // since everything became healthy
	ShortSinceStart               // since the publishers started and connected
	ShortSinceReconnect           // since the publishers reconnected after a fault
)

// Shortfall tells which period is still shorter than ten times the delivery deadline.
func (o Outlook) Shortfall() Shortfall {
	switch p := o.Promise; {
	case o.Waited/10 < p.Time, o.Polls/10 < p.Polls && !o.stoppedPolling() && !o.polledEnough():
		return ShortSinceHealthy
	case o.TimeAtWork()/10 < p.Time:
		return ShortSinceStart
	case timeSinceReconnect(o.Events, o.Stalls, o.Publisher, o.At)/10 < p.Time:
		return ShortSinceReconnect
	}
	return NoShortfall
}

// TimeAtWork returns how long all publishers have been at work since they were started.
func (o Outlook) TimeAtWork() time.Duration {
	return TimeAtWork(o.Events, o.Stalls, o.Publisher, o.At)
}

func (o Outlook) stoppedPolling() bool {
	return o.Waited >= MinSilence && stoppedPolling(o.Events, o.Stalls, o.Publisher, o.Promise, o.At)
}

func (o Outlook) polledEnough() bool {
	since := func(from time.Duration) bool {
		return polledEnough(o.Events, o.Publisher, o.Promise, from, o.At)
	}
	return since(o.At-o.Waited) && (o.Margin == 0 || since(o.At-o.Waited+o.Margin))
}
