package outlook

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// relays tracks what the instances that publish events have done. An app that contains the relay counts as a relay.
type relays struct {
	// usualPollInterval is that of the baseline.
	usualPollInterval time.Duration
	byInstance        map[string]*relay
	polls             polls
	duplicates        duplicates
	// openRequestsByConn holds the exchanges that have no reply yet.
	openRequestsByConn map[int]*openRequests

	// streamedAtByOrder holds when a replication slot last sent a row of each order.
	streamedAtByOrder map[string]time.Duration

	hasAnyExchange, wasAnsweredByPostgres bool
	firstExchangeAt, firstReplyAt         time.Duration
	// lastWorkAt is the time of the last exchange that returned rows, changed rows or published.
	lastExchangeAt, lastWorkAt time.Duration
	// lastAcceptedAt leaves out the publishes that were refused, such as the attempts to take a lock in the broker.
	lastPublishAt, lastAcceptedAt time.Duration
	hasIdlePoll                   bool
	hasIdlePollSinceWork          bool
}

// relay is what one instance has done, across its restarts.
type relay struct {
	hasCompletedExchange map[faults.Server]bool
	hasOpenedBrokerConn  bool
	isStreaming          bool // the current process reads a replication slot
	isIdle               bool // the last poll found nothing, and no work has followed
	// lastActiveAt is when the instance last polled or worked. interruptedAt is when a fault last began or ended on
	// it, or when it was restarted.
	lastActiveAt, interruptedAt time.Duration
	hasStarted                  bool
}

type openRequests struct {
	link     string
	sentAtBy map[uint64]time.Duration // by exchange
}

func newRelays() relays {
	return relays{
		streamedAtByOrder: map[string]time.Duration{}, byInstance: map[string]*relay{}, polls: newPolls(), duplicates: newDuplicates(), openRequestsByConn: map[int]*openRequests{},
	}
}

func (r *relays) of(instance string) *relay {
	if r.byInstance[instance] == nil {
		r.byInstance[instance] = &relay{hasCompletedExchange: map[faults.Server]bool{}}
	}
	return r.byInstance[instance]
}

func (r *relays) observe(e *history.Event, publisher faults.Role, l *ledgers) {
	switch {
	case e.Wire != nil && history.RoleBehind(e.Wire) == publisher:
		r.observeWire(e.At, e.Wire)
		r.duplicates.observeWire(e.At, e.Wire, l)
		if l.handlers.mayWriteEffect(e.Wire) {
			r.lastPublishAt = e.At
		}
	case e.Process != nil && history.RoleOf(e.Process.Instance) == publisher:
		r.observeProcess(e.At, e.Process)
	case e.Fault != nil && e.Fault.InterruptedServer() != "":
		r.duplicates.forgetStreaks()
		r.polls.interrupt("")
		for instance, in := range r.byInstance {
			in.interruptedAt = e.At
			r.duplicates.interrupt(instance)
		}
	case e.Fault != nil && e.Fault.On != "":
		r.duplicates.observeFault(e.Fault)
		if instance := history.InstanceOf(e.Fault.On); history.RoleOf(instance) == publisher {
			r.of(instance).interruptedAt = e.At
			r.polls.interrupt(instance)
		}
	case e.Probe != nil: // a duplicate that a probe releases shows no rhythm
		r.duplicates.forgetStreaks()
	case e.Clock != nil && e.Clock.IsUncounted:
		r.polls.addUncountedStep(e.Clock.By)
	case e.Stall != nil, e.Kind == history.KindRelaysHeld:
		r.polls.interrupt("")
	}
}

func (r *relays) observeProcess(at time.Duration, p *history.Process) {
	switch in := r.of(p.Instance); {
	case p.What == history.ProcessStarted && in.hasStarted:
		in.interruptedAt, in.isStreaming = at, false
		r.polls.interrupt(p.Instance)
		r.duplicates.observeRestart(p.Instance)
	case p.What == history.ProcessStarted:
		in.hasStarted = true
		if p.IsInherited { // the first pause that this trial sees is only a part of one
			r.polls.interval = max(r.polls.interval, r.usualPollInterval)
		}
	case p.Ended():
		for conn, open := range r.openRequestsByConn {
			if history.InstanceOf(open.link) == p.Instance {
				delete(r.openRequestsByConn, conn)
			}
		}
	}
}

func (r *relays) observeWire(at time.Duration, w *history.Wire) {
	in, server := r.of(history.InstanceOf(w.Link)), history.ServerOf(w.Link)
	switch w.What {
	case history.WireOpen:
		in.hasOpenedBrokerConn = in.hasOpenedBrokerConn || server == faults.Broker
		return
	case history.WireClose, history.WireOpaque:
		delete(r.openRequestsByConn, w.Conn)
		return
	case history.WireRequest:
		if r.openRequestsByConn[w.Conn] == nil {
			r.openRequestsByConn[w.Conn] = &openRequests{w.Link, map[uint64]time.Duration{}}
		}
		r.openRequestsByConn[w.Conn].sentAtBy[w.Exchange] = at
	case history.WireReply, history.WireOneWay:
		if open := r.openRequestsByConn[w.Conn]; open != nil && w.What == history.WireReply {
			delete(open.sentAtBy, w.Exchange)
		}
		in.hasCompletedExchange[server] = true
		r.observeCompletedExchange(at, w, in)
	case history.WirePush:
		if server == faults.Postgres && label.Of(w.Label).IsIdle() {
			return // the server sends heartbeats for ever, whatever the relay does
		}
		for _, order := range w.Orders {
			r.streamedAtByOrder[order] = at
		}
	case history.WireAnswered:
	default:
		return
	}
	if r.lastExchangeAt = at; !r.hasAnyExchange {
		r.hasAnyExchange, r.firstExchangeAt = true, at
	}
}

// observeCompletedExchange counts an exchange as an idle poll or as work. Some exchanges, such as a handshake, are
// neither.
func (r *relays) observeCompletedExchange(at time.Duration, w *history.Wire, in *relay) {
	name, toPostgres := label.Of(w.Label), history.ServerOf(w.Link) == faults.Postgres
	r.firstReplyAt = cmp.Or(r.firstReplyAt, at)
	if history.IsPoll(w) {
		r.polls.add(at, w)
	}
	r.wasAnsweredByPostgres = r.wasAnsweredByPostgres || toPostgres
	if name.Kind() == label.KindStartReplication && w.Error == "" {
		in.isStreaming = true
	}
	switch {
	case toPostgres && name.IsIdle() && !w.Again:
		r.hasIdlePoll, r.hasIdlePollSinceWork = true, true
		in.isIdle, in.lastActiveAt = true, at
	case w.Write || w.Rows > 0 || name.Kind().IsPublish():
		if r.duplicates.observeWork(at, w); name.Kind().IsPublish() {
			if r.lastPublishAt = at; w.Error == "" {
				r.lastAcceptedAt = at
			}
		}
		r.hasIdlePollSinceWork, r.lastWorkAt = false, at
		in.isIdle, in.lastActiveAt = false, at
	}
}

// lastOpenRequest returns when the newest request without a reply was sent to one of the servers.
func (r *relays) lastOpenRequest(servers ...faults.Server) (sentAt time.Duration, found bool) {
	for _, open := range r.openRequestsByConn {
		for _, server := range servers {
			if history.ServerOf(open.link) != server {
				continue
			}
			for _, at := range open.sentAtBy {
				sentAt, found = max(sentAt, at), true
			}
		}
	}
	return sentAt, found
}

func (r *relays) hasOpenRequest() bool {
	_, found := r.lastOpenRequest(faults.Postgres, faults.Broker)
	return found
}

func (r *relays) any(matches func(*relay) bool) bool {
	for _, in := range r.byInstance {
		if matches(in) {
			return true
		}
	}
	return false
}

func (r *relays) isStreaming() bool { return r.any(func(in *relay) bool { return in.isStreaming }) }

func (f *Fold) doesPublisherPoll() bool { return f.schedule == nil && !f.relays.isStreaming() }

// hasBegunWork reports whether the relay has completed an exchange with both servers. Some relays connect to the
// broker only when they have an event. Such a relay has begun its work after a poll that found nothing.
func (in *relay) hasBegunWork(connectsOnDemand bool) bool {
	return in.hasCompletedExchange[faults.Postgres] && (connectsOnDemand || in.hasCompletedExchange[faults.Broker] || in.isIdle && !in.hasOpenedBrokerConn)
}

// hasResumed reports whether the relay has polled or worked after its last fault or restart. On a slow machine, a
// process that is still starting looks idle.
func (in *relay) hasResumed() bool {
	return in.interruptedAt == 0 || in.lastActiveAt > in.interruptedAt
}

// HasResumed reports whether a relay has polled or worked after its last fault or restart.
func (p Pace) HasResumed(instance faults.Instance) bool {
	in := p.fold.relays.byInstance[instance.String()]
	return in == nil || in.hasResumed()
}

// LastActiveAt returns when a relay last polled or worked, or when a consumer last acknowledged a message.
func (p Pace) LastActiveAt(instance faults.Instance) time.Duration {
	if in := p.fold.relays.byInstance[instance.String()]; in != nil {
		return in.lastActiveAt
	}
	return p.fold.consumers.lastAckAtByInstance[instance.String()]
}
