package recorder

import (
	"cmp"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// Activity summarises what the relays have done, and whether an instance has resumed its work after a fault.
// An app that contains the relay counts as a relay here.
type Activity struct {
	publisher faults.Role
	start     time.Time
	now       func() time.Time

	mu          *sync.Mutex // the recorder's mutex; callers of the unexported methods must hold it
	tally       Tally
	instances   map[faults.Instance]*InstanceActivity
	unmarked    unmarkedEvents
	firstClaims firstClaims
	rereads     rereads
	duplicates  duplicates
}

// Tally holds counts and times for the exchanges of all relays together.
type Tally struct {
	// IdlePolls is the number of polls that found nothing. IdlePollsSinceWork is the number of such polls after
	// the time LastWork.
	IdlePolls, IdlePollsSinceWork int
	// LastExchange is the time of the last exchange of any kind. LastWork is the time of the last exchange
	// that returned rows, changed rows or published. LastDial is the time of the last new connection.
	LastExchange, LastWork, LastDial time.Time
	// Seen is true after the first exchange of a relay.
	Seen bool
	// FirstReply is the time from the trial's start until a server first replied to a relay. The value is 0 until
	// that reply. It shows how fast the target starts on this machine.
	FirstReply time.Duration
}

func newActivity(mu *sync.Mutex, publisher faults.Role, start time.Time, now func() time.Time) *Activity {
	return &Activity{
		publisher: publisher, start: start, now: now, mu: mu, tally: Tally{LastExchange: start, LastWork: start},
		instances: map[faults.Instance]*InstanceActivity{},
		unmarked:  newUnmarkedEvents(), firstClaims: newFirstClaims(), rereads: rereads{}, duplicates: newDuplicates(),
	}
}

func (a *Activity) instance(id faults.Instance) *InstanceActivity {
	a.instances[id] = cmp.Or(a.instances[id], &InstanceActivity{})
	return a.instances[id]
}

// add updates the summary with an event that does not come from a proxy.
func (a *Activity) add(e properties.Event) {
	a.duplicates.add(e)
	if e.Fault == nil || e.Fault.On == "" {
		return
	}
	if id, err := faults.ParseInstance(history.InstanceOf(e.Fault.On)); err == nil {
		a.instance(id).lastDisturbed = a.now()
		if e.Fault.What == history.FaultFired {
			a.unmarked.interrupt(id)
		}
	}
}

func (a *Activity) noteRestart(id faults.Instance) {
	a.instance(id).lastDisturbed = a.now()
	a.unmarked.interrupt(id)
	a.firstClaims.reset(id)
}

func (a *Activity) observe(o wire.Observation, w *properties.Wire) {
	if o.Link.Is(faults.Consumer) && label.Of(o.Label) == label.Ack {
		a.instance(o.Link.Instance).LastActive = a.now()
	}
	if !o.Link.Is(a.publisher) {
		return
	}
	now := a.now()
	a.unmarked.observe(o, w)
	a.duplicates.observe(o, w, now)
	switch o.What {
	case properties.WireOpen:
		a.tally.LastDial = now
	case properties.WireRequest, properties.WirePush, properties.WireAnswered:
		a.tally.LastExchange, a.tally.Seen = now, true
	case properties.WireReply, properties.WireOneWay:
		a.tally.LastExchange, a.tally.Seen = now, true
		a.countExchange(o, now)
	}
}

// countExchange counts a relay's completed exchange as an idle poll or as work. Some exchanges, such as a
// handshake, count as neither.
func (a *Activity) countExchange(o wire.Observation, now time.Time) {
	a.tally.FirstReply = cmp.Or(a.tally.FirstReply, now.Sub(a.start))
	switch relay := a.instance(o.Link.Instance); {
	case a.rereads.isIdlePoll(o):
		a.tally.IdlePolls++
		a.tally.IdlePollsSinceWork++
		relay.Idle, relay.LastActive = true, now
	case o.Event.Write || o.Event.Rows > 0 || label.Of(o.Label) == label.Publish:
		a.firstClaims.observe(o, now)
		a.tally.IdlePollsSinceWork, a.tally.LastWork = 0, now
		relay.Idle, relay.LastActive = false, now
	}
}

// Tally returns the current counts.
func (a *Activity) Tally() Tally {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.tally
}

// Of returns what the instance was last seen doing.
func (a *Activity) Of(id faults.Instance) InstanceActivity {
	a.mu.Lock()
	defer a.mu.Unlock()
	return *a.instance(id)
}

// InstanceActivity says what one instance was last seen doing.
type InstanceActivity struct {
	// LastActive is when a relay last polled or worked, or when a consumer last acknowledged a message.
	LastActive time.Time
	// Idle is true for a relay whose last poll found nothing, and that has done no work after that poll.
	Idle bool
	// lastDisturbed is when a fault last began or ended on the instance, or when the instance was restarted.
	lastDisturbed time.Time
}

// HasResumed reports whether the instance has polled or worked after its last fault or restart. An instance that
// has not resumed may be about to publish a duplicate. On a slow machine a process that is still starting looks
// idle.
func (i InstanceActivity) HasResumed() bool {
	return i.lastDisturbed.IsZero() || i.LastActive.After(i.lastDisturbed)
}
