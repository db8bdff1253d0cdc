package trial

import (
	"cmp"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// maxEvents bounds a history: a target that floods its links must not fill our
// memory. Past it the wire is no longer recorded, and the trial says so.
const maxEvents = 200_000

// recorder gives everything that is observed its place in one total order, and
// keeps the few running counts that the drain asks for.
type recorder struct {
	read *manifest.EventReader
	// orders finds those of the trial in the rows of a replication stream.
	orders *manifest.OrderFinder
	look   *look // nil in a trial that is to be judged
	start  time.Time
	clock  func() time.Time

	mu       sync.Mutex
	events   []properties.Event
	wall     wallClock
	changed  chan struct{}
	relay    relayTally
	relayApp bool
	// turned is when each relay's last poll or work was done, and when a consumer last
	// acknowledged; disturbed is when a fault last struck an instance or let go of it, or it was started again.
	turned, disturbed map[faults.Instance]time.Time
	// idling are the relays whose last turn was a poll that found nothing.
	idling map[faults.Instance]bool
	// answered is how long after the start a server first answered a relay; 0 before.
	answered   time.Duration
	debts      debts
	claims     claims
	rereads    rereads
	deliveries deliveries
	parking    parking
	given      time.Time
	repeats    repeats
	fates      fates
	// effects counts what may have changed a ledger.
	effects int
}

// relayTally is what the relays were last seen doing.
type relayTally struct {
	// idle counts the polls that found nothing, ever.
	idle int
	// idleSinceWork counts them since the last exchange that was not idle.
	idleSinceWork int
	// lastAny and lastWork are the times of the last exchange of any kind and
	// of the last that was not idle.
	lastAny, lastWork time.Time
	// lastDial is the time of the last new connection to a server.
	lastDial time.Time
	// never: no exchange of a relay has been seen at all.
	never bool
}

func newRecorder(read *manifest.EventReader, relayInApp bool, clock func() time.Time) *recorder {
	now := clock()
	return &recorder{
		read: read, start: now, clock: clock, changed: make(chan struct{}), relayApp: relayInApp,
		relay:  relayTally{lastAny: now, lastWork: now, never: true},
		turned: map[faults.Instance]time.Time{}, disturbed: map[faults.Instance]time.Time{}, idling: map[faults.Instance]bool{},
		debts: newDebts(), claims: newClaims(), rereads: rereads{}, deliveries: newDeliveries(), repeats: newRepeats(),
	}
}

// add appends an event and wakes whoever waits for a change.
func (r *recorder) add(e properties.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Kind != properties.KindLedger {
		r.effects++
	}
	r.append(e)
	r.notice(e)
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *recorder) append(e properties.Event) {
	if len(r.events) >= maxEvents && e.Kind == properties.KindWire {
		return
	}
	e.Seq = len(r.events) + 1
	now := r.clock()
	e.At = now.Sub(r.start)
	r.wall.note(now, e.At)
	r.events = append(r.events, e)
}

func (r *recorder) problem(text string) {
	r.add(properties.Event{Kind: properties.KindProblem, Problem: text})
}

func (r *recorder) ledger(reading properties.Ledger) {
	r.add(properties.Event{Kind: properties.KindLedger, Ledger: &reading})
}

// wait returns a channel that is closed at the next event.
func (r *recorder) wait() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// effectsSoFar counts what may have changed a ledger.
func (r *recorder) effectsSoFar() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.effects
}

// lastGiven is when a consumer was last given a message.
func (r *recorder) lastGiven() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.given
}

// tally returns what the relays were last seen doing.
func (r *recorder) tally() relayTally {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.relay
}

// history returns everything recorded.
func (r *recorder) history() []properties.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events
}

// observe takes what the board saw. It runs under the board's lock and calls
// nothing of the board.
func (r *recorder) observe(o wire.Observation) {
	w := &properties.Wire{
		Link: o.Link.String(), Conn: o.Conn, What: o.What, Exchange: o.Exchange, Label: o.Label, N: o.N,
		Ended: o.Event.Ended, Write: o.Event.Write, Error: o.Event.Error, Transaction: o.Event.Transaction, Stored: o.Event.Stored,
	}
	if o.Event.Rows > 0 {
		w.Rows = o.Event.Rows
	}
	w.Batch = (*properties.Batch)(o.Event.Batch)
	r.readMessage(w, o.Event.Message)
	r.readReplication(w, o.Event.Replication)
	r.look.published(o)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.count(o, w)
	r.deliveries.observe(o)
	r.parking.observe(o)
	r.fates.observe(o)
	if o.Link.Role == targets.RoleConsumer && o.What == properties.WirePush {
		r.given = r.clock()
	}
	if o.Link.Role == targets.RoleConsumer && o.Label == "ack" {
		r.turned[o.Link.Instance] = r.clock()
	}
	if o.Event.Ended == "commit" && !o.Event.Idle || o.What == properties.WireOneWay || o.Link.Server == faults.Broker && o.Label != "" {
		r.effects++
	}
	r.append(properties.Event{Kind: properties.KindWire, Wire: w})
	close(r.changed)
	r.changed = make(chan struct{})
}

// readMessage adds what a broker's message says of itself.
func (r *recorder) readMessage(w *properties.Wire, m *frame.Message) {
	if m == nil {
		return
	}
	w.Position, w.Consumer, w.Tag = m.Sequence, m.Consumer, m.Tag
	if w.Label != "publish" && w.Label != "deliver" && w.Label != "get" {
		return
	}
	var carried []properties.Carried
	for _, e := range r.read.Events(manifest.Message{Topic: m.Subject, Key: cmp.Or(m.Key, m.Subject), Header: m.Header, Body: m.Data}) {
		if e.Err == nil && e.Event {
			carried = append(carried, properties.Carried{Order: e.Order, EventID: e.ID})
		}
	}
	w.Carry(carried)
}

// count keeps the relays' tally. Only whole exchanges count, and connecting is
// no work.
func (r *recorder) count(o wire.Observation, w *properties.Wire) {
	if o.Link.Role != "relay" && !(r.relayApp && o.Link.Role == "app") {
		return
	}
	now := r.clock()
	r.debts.observe(o, w)
	r.repeats.observe(o, w, now)
	switch o.What {
	case properties.WireOpen:
		r.relay.lastDial = now
		return
	case properties.WireRequest, properties.WireReply, properties.WireOneWay, properties.WirePush, properties.WireAnswered:
	default:
		return
	}
	r.relay.lastAny, r.relay.never = now, false
	if o.What != properties.WireReply && o.What != properties.WireOneWay {
		return
	}
	if r.answered == 0 {
		r.answered = now.Sub(r.start)
	}
	poll := r.rereads.poll(o)
	switch {
	case poll:
		r.relay.idle++
		r.idling[o.Link.Instance] = true
		r.relay.idleSinceWork++
		r.turned[o.Link.Instance] = now
	case o.Event.Write || o.Event.Rows > 0 || o.Label == "publish":
		r.claims.observe(o, now)
		r.relay.idleSinceWork = 0
		r.idling[o.Link.Instance] = false
		r.relay.lastWork = now
		r.turned[o.Link.Instance] = now
	}
}
