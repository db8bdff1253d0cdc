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
	publisherRole faults.Role
	trialStart    time.Time
	now           func() time.Time

	mu                          *sync.Mutex // the recorder's mutex; callers of the unexported methods must hold it
	relayStats                  RelayStats
	activityByInstance          map[faults.Instance]*InstanceActivity
	unmarkedEvents              unmarkedEvents
	rowClaimsBeforeFirstPublish firstRowClaimTracker
	repeatedPolls               repeatedPollTracker
	duplicatePublishes          duplicateTracker
}

// RelayStats holds counts and times for the exchanges of all relays together.
type RelayStats struct {
	// IdlePolls is the number of polls that found nothing. IdlePollsSinceWork is the number of such polls after
	// the time LastWorkAt.
	IdlePolls, IdlePollsSinceWork int
	// LastExchangeAt is the time of the last exchange of any kind. LastWorkAt is the time of the last exchange
	// that returned rows, changed rows or published. LastConnectAt is the time of the last new connection.
	LastExchangeAt, LastWorkAt, LastConnectAt time.Time
	// HasAnyExchange is true after the first exchange of a relay.
	HasAnyExchange bool
	// TimeToFirstReply is the time from the trial's start until a server first replied to a relay. The value is 0 until
	// that reply. It shows how fast the target starts on this machine.
	TimeToFirstReply time.Duration
}

func newActivity(mu *sync.Mutex, publisher faults.Role, start time.Time, now func() time.Time) *Activity {
	return &Activity{
		publisherRole: publisher, trialStart: start, now: now, mu: mu, relayStats: RelayStats{LastExchangeAt: start, LastWorkAt: start},
		activityByInstance: map[faults.Instance]*InstanceActivity{},
		unmarkedEvents:     newUnmarkedEvents(), rowClaimsBeforeFirstPublish: newFirstRowClaimTracker(), repeatedPolls: repeatedPollTracker{}, duplicatePublishes: newDuplicateTracker(),
	}
}

func (a *Activity) getOrCreateInstanceActivity(id faults.Instance) *InstanceActivity {
	a.activityByInstance[id] = cmp.Or(a.activityByInstance[id], &InstanceActivity{})
	return a.activityByInstance[id]
}

// observeHistoryEvent updates the summary with an event that does not come from a proxy.
func (a *Activity) observeHistoryEvent(e properties.Event) {
	a.duplicatePublishes.observeHistoryEvent(e)
	if e.Fault == nil || e.Fault.On == "" {
		return
	}
	if id, err := faults.ParseInstance(history.InstanceOf(e.Fault.On)); err == nil {
		a.getOrCreateInstanceActivity(id).lastFaultOrRestartAt = a.now()
		if e.Fault.What == history.FaultFired {
			a.unmarkedEvents.noteRelayInterrupted(id)
		}
	}
}

func (a *Activity) noteRestart(id faults.Instance) {
	a.getOrCreateInstanceActivity(id).lastFaultOrRestartAt = a.now()
	a.unmarkedEvents.noteRelayInterrupted(id)
	a.rowClaimsBeforeFirstPublish.reset(id)
}

func (a *Activity) observe(o wire.Observation, w *properties.Wire) {
	if o.Link.Is(faults.Consumer) && label.Of(o.Label) == label.Ack {
		a.getOrCreateInstanceActivity(o.Link.Instance).LastActiveAt = a.now()
	}
	if !o.Link.Is(a.publisherRole) {
		return
	}
	now := a.now()
	a.unmarkedEvents.observe(o, w)
	a.duplicatePublishes.observe(o, w, now)
	switch o.Kind {
	case properties.WireOpen:
		a.relayStats.LastConnectAt = now
	case properties.WireRequest, properties.WirePush, properties.WireAnswered:
		a.relayStats.LastExchangeAt, a.relayStats.HasAnyExchange = now, true
	case properties.WireReply, properties.WireOneWay:
		a.relayStats.LastExchangeAt, a.relayStats.HasAnyExchange = now, true
		a.countExchange(o, now)
	}
}

// countExchange counts a relay's completed exchange as an idle poll or as work. Some exchanges, such as a
// handshake, count as neither.
func (a *Activity) countExchange(o wire.Observation, now time.Time) {
	a.relayStats.TimeToFirstReply = cmp.Or(a.relayStats.TimeToFirstReply, now.Sub(a.trialStart))
	switch relay := a.getOrCreateInstanceActivity(o.Link.Instance); {
	case a.repeatedPolls.isIdlePoll(o):
		a.relayStats.IdlePolls++
		a.relayStats.IdlePollsSinceWork++
		relay.IsIdle, relay.LastActiveAt = true, now
	case o.Event.ChangedRows || o.Event.Rows > 0 || label.Of(o.Label) == label.Publish:
		a.rowClaimsBeforeFirstPublish.observe(o, now)
		a.relayStats.IdlePollsSinceWork, a.relayStats.LastWorkAt = 0, now
		relay.IsIdle, relay.LastActiveAt = false, now
	}
}

// RelayStats returns the current counts.
func (a *Activity) RelayStats() RelayStats {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.relayStats
}

// OfInstance returns what the instance was last seen doing.
func (a *Activity) OfInstance(id faults.Instance) InstanceActivity {
	a.mu.Lock()
	defer a.mu.Unlock()
	return *a.getOrCreateInstanceActivity(id)
}

// InstanceActivity says what one instance was last seen doing.
type InstanceActivity struct {
	// LastActiveAt is when a relay last polled or worked, or when a consumer last acknowledged a message.
	LastActiveAt time.Time
	// IsIdle is true for a relay whose last poll found nothing, and that has done no work after that poll.
	IsIdle bool
	// lastFaultOrRestartAt is when a fault last began or ended on the instance, or when the instance was restarted.
	lastFaultOrRestartAt time.Time
}

// HasResumed reports whether the instance has polled or worked after its last fault or restart. An instance that
// has not resumed may be about to publish a duplicate. On a slow machine a process that is still starting looks
// idle.
func (i InstanceActivity) HasResumed() bool {
	return i.lastFaultOrRestartAt.IsZero() || i.LastActiveAt.After(i.lastFaultOrRestartAt)
}
