package history

import "time"

// Outlook is a wait for the outbox at one of its moments. A trial asks it whether to wait on, and the
// rules ask it again when they judge, so that no wait ends on evidence which the rules do not take.
type Outlook struct {
	// Events are the history until At.
	Events []Event
	Stalls []Stall
	At     time.Duration
	// Publisher is the role that takes the outbox to the broker, and Promise is its promise.
	Publisher string
	Promise   Promise
	// Waited is how long everything has been healthy, and Polls counts the idle polls of that time.
	Waited time.Duration
	Polls  int
	// Margin is how much later the wait may begin for who counts back from its end.
	Margin time.Duration
}

// Shortfall is what keeps a missing event from being a lost one.
type Shortfall int

// The shortfalls. Each is a time or a number that has not come to ten times the promise.
const (
	NoShortfall      Shortfall = iota
	ShortWait                  // in good health
	ShortArrived               // see [Arrived]
	ShortReconnected           // see [Reconnected]
)

// Shortfall tells what ten times the promise still lacks.
func (o Outlook) Shortfall() Shortfall {
	switch p := o.Promise; {
	case o.Waited/10 < p.Time, o.Polls/10 < p.Polls && !o.fellSilent() && !o.wentRound():
		return ShortWait
	case o.Arrived()/10 < p.Time:
		return ShortArrived
	case Reconnected(o.Events, o.Stalls, o.Publisher, o.At)/10 < p.Time:
		return ShortReconnected
	}
	return NoShortfall
}

// Arrived is how long all publishers have been at work since they were started.
func (o Outlook) Arrived() time.Duration { return Arrived(o.Events, o.Stalls, o.Publisher, o.At) }

func (o Outlook) fellSilent() bool {
	return o.Waited >= SilentLeast && FellSilent(o.Events, o.Stalls, o.Publisher, o.Promise, o.At)
}

func (o Outlook) wentRound() bool {
	from := func(at time.Duration) bool { return WentRound(o.Events, o.Publisher, o.Promise, at, o.At) }
	return from(o.At-o.Waited) && (o.Margin == 0 || from(o.At-o.Waited+o.Margin))
}
