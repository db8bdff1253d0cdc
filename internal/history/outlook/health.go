package outlook

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// health tracks the faults, the target's processes, and the stalls of the harness.
type health struct {
	firedAtByActiveFault map[int]time.Duration
	processes            []*process // the latest process of each instance
	guests               history.Guests
	processRoleByRole    map[faults.Role]faults.Role
	// briefServerFaults holds the active restarts and failovers that end as soon as the server is back.
	briefServerFaults    map[int]bool
	wasServerInterrupted bool
	hasAnyProcessEnded   bool
	// callerOfConsumer is the publisher, if its requests wait for the consumer. The consumer's trouble is then its own too.
	callerOfConsumer faults.Role
	// disturbedAt is when a fault last began or ended, or a process started, became ready or ended.
	disturbedAt time.Duration
	// lastFaultAt is when a fault last began or ended, and lastFiredAt is when one began.
	lastFaultAt, lastFiredAt time.Duration
	lastFired                string // the fault in one line
	wasHitByFault            map[faults.Role]bool
	longestOutage            time.Duration
	longestConsumerOutage    time.Duration
	longestFault             time.Duration // how long the faults so far may last by themselves
	longestRealFault         time.Duration // the same without the long outage, which only a clock that skips gets
	slowestStartByRole       map[faults.Role]time.Duration
	// crashLoopTime is the time from firstExitAt, the first exit by itself since the last fault, to the last one.
	firstExitAt, crashLoopTime time.Duration
	// stalls are the stalls of the harness since the last step. The target may not have run then either, so every
	// deadline starts again at lastStallEnd.
	stalls       []history.Stall
	lastStallEnd time.Duration
	pauses       pauses
}

// process is the latest process of an instance.
type process struct {
	instance             string
	role                 faults.Role
	startedAt            time.Duration
	readyAt              time.Duration
	startTimeout         time.Duration
	progress             startProgress
	isStarting, hasEnded bool // isStarting is true until a process with a readiness rule is ready
	hasConnected         bool
	connectedAt          time.Duration
	lastOpenAt           time.Duration
	hasOutlivedElapse    bool                     // time has passed in the database, and not in the process's memory
	silentConns          int                      // the connections that a silence has ended without the process noticing
	faultEndByBrokenLink map[string]time.Duration // the links on which no reply has come since a fault
	answeredAgainAt      time.Duration            // when a reply last ended such a break
}

func newHealth() health {
	return health{
		firedAtByActiveFault: map[int]time.Duration{}, briefServerFaults: map[int]bool{},
		processRoleByRole: map[faults.Role]faults.Role{}, wasHitByFault: map[faults.Role]bool{}, slowestStartByRole: map[faults.Role]time.Duration{},
	}
}

func (h *health) processOf(instance string) *process {
	if i := slices.IndexFunc(h.processes, func(p *process) bool { return p.instance == instance }); i >= 0 {
		return h.processes[i]
	}
	return nil
}

func (h *health) observe(e *history.Event) {
	h.pauses.observe(e)
	switch {
	case e.Wire != nil:
		h.observeWire(e.At, e.Wire)
	case e.Process != nil:
		h.observeProcess(e.At, e.Process)
	case e.Fault != nil && e.Fault.What != history.FaultNotFired:
		h.observeFault(e.At, e.Fault)
	case e.Stall != nil:
		h.stalls, h.lastStallEnd = append(h.stalls, *e.Stall), e.Stall.End()
	}
}

func (h *health) observeWire(at time.Duration, w *history.Wire) {
	p := h.processOf(history.InstanceOf(w.Link))
	if p == nil {
		return
	}
	switch w.What {
	case history.WireOpen:
		p.lastOpenAt = at
		if !p.hasConnected && h.showsWork(p.role, history.ServerOf(w.Link)) {
			p.hasConnected, p.connectedAt = true, at
			h.noteStartTime(p, at-p.startedAt)
		}
	case history.WireReply:
		if _, isBroken := p.faultEndByBrokenLink[w.Link]; isBroken {
			delete(p.faultEndByBrokenLink, w.Link)
			p.answeredAgainAt = at
		}
	}
}

// noteStartTime leaves out a process that first connects after a fault, when its start timeout is over. It has waited for something
// else, as a standby does for the lock of a dead leader, and so says nothing about the speed of the machine.
func (h *health) noteStartTime(p *process, took time.Duration) {
	slowest := h.slowestStartByRole[p.role]
	if slowest == 0 || h.lastFiredAt == 0 || took <= p.startTimeout {
		h.slowestStartByRole[p.role] = max(slowest, took)
	}
}

// showsWork reports whether a connection to the server shows that a process has begun its work. A relay may connect to the
// broker long before it first reads the outbox, and a consumer may migrate its database long before it subscribes.
func (h *health) showsWork(role faults.Role, server faults.Server) bool {
	switch {
	case role == faults.Relay:
		return server == faults.Postgres
	case role == faults.Consumer && h.callerOfConsumer == "":
		return server == faults.Broker
	}
	return true
}

func (h *health) observeProcess(at time.Duration, change *history.Process) {
	h.disturbedAt = at
	switch p := h.processOf(change.Instance); {
	case change.What == history.ProcessStarted:
		if p == nil {
			p = &process{}
			h.processes = append(h.processes, p)
		}
		*p = process{
			instance: change.Instance, role: history.RoleOf(change.Instance), startedAt: at, startTimeout: cmp.Or(change.StartTimeout, history.MaxTimeToConnect), isStarting: change.HasReadyRule,
			faultEndByBrokenLink: map[string]time.Duration{},
		}
	case p == nil:
	case change.What == history.ProcessReady:
		if p.isStarting, p.readyAt = false, at; h.callerOfConsumer != "" && p.role == faults.Consumer && h.lastFiredAt > 0 {
			h.longestOutage = max(h.longestOutage, at-p.startedAt) // the publisher's requests fail while the consumer starts
		}
	case change.Ended():
		p.hasEnded, h.hasAnyProcessEnded = true, true
	}
	if change.What == history.ProcessExited {
		if h.firstExitAt <= h.lastFaultAt {
			h.firstExitAt = at
		}
		h.crashLoopTime = at - h.firstExitAt
	}
}

func (h *health) observeFault(at time.Duration, fault *history.Fault) {
	h.disturbedAt, h.lastFaultAt = at, at
	fired := fault.What == history.FaultFired
	if fault.InterruptedServer() != "" {
		h.observeServerInterruption(at, fault)
	}
	for _, p := range h.processes {
		p.hasOutlivedElapse = p.hasOutlivedElapse || faults.Kind(fault.Do) == faults.Elapse && !fault.OnClock
	}
	if fired {
		planned, _ := faults.ParseFault(fault.Text)
		h.lastFired, h.longestRealFault = fault.Text, max(h.longestRealFault, faults.ForMost, planned.For)
		if h.longestFault = max(h.longestFault, h.longestRealFault); planned.Lasts == faults.TheRetries {
			h.longestFault = max(h.longestFault, faults.MaxOutageForRetries)
		}
		h.firedAtByActiveFault[fault.Index], h.lastFiredAt, h.wasHitByFault[history.RoleOf(fault.On)] = at, at, true
	} else {
		// A client backs off for as long as its link fails, whether the link is cut or its requests are refused.
		traits := faults.Kind(fault.Do).Traits()
		failsRequests := traits.ActsOn == faults.ALink && traits.For != faults.Forbidden || h.callerOfConsumer != "" && history.RoleOf(fault.On) == faults.Consumer
		if firedAt, active := h.firedAtByActiveFault[fault.Index]; active && (failsRequests || traits.Kind == faults.Hang && at-firedAt > quietTime) {
			h.longestOutage = max(h.longestOutage, at-firedAt)
			if h.guests.Runs(fault.On, faults.Consumer) {
				h.longestConsumerOutage = max(h.longestConsumerOutage, at-firedAt)
			}
		}
		delete(h.firedAtByActiveFault, fault.Index)
	}
	if p := h.processOf(history.InstanceOf(fault.On)); p != nil && history.ServerOf(fault.On) != "" {
		if _, isBroken := p.faultEndByBrokenLink[fault.On]; isBroken || fired {
			p.faultEndByBrokenLink[fault.On] = at
		}
		p.silentConns += fault.Unaware
	}
}

// observeServerInterruption counts a restart or a failover as an outage of every link to its server.
func (h *health) observeServerInterruption(at time.Duration, fault *history.Fault) {
	h.wasServerInterrupted = true
	if firedAt, active := h.firedAtByActiveFault[fault.Index]; active {
		h.longestOutage = max(h.longestOutage, at-firedAt)
		delete(h.briefServerFaults, fault.Index)
	} else if planned, _ := faults.ParseFault(fault.Text); planned.DurationText() == "" {
		h.briefServerFaults[fault.Index] = true
	}
	for _, p := range h.processes {
		// A reply before the server has ended, or an error while it starts, does not show that the process is back.
		h.wasHitByFault[p.role], p.faultEndByBrokenLink[p.instance+"/"+fault.On] = true, at
	}
}

// whyUnhealthy says why the target is not healthy, or returns "". A process that has missed its readiness timeout
// counts as healthy, although it may do no work. A dry run goes on without a consumer that has failed.
func (h *health) whyUnhealthy(now time.Duration, isDryRun bool) string {
	if len(h.firedAtByActiveFault) > 0 {
		return "a fault is active"
	}
	if now < h.pauses.end() {
		return "an injected answer still keeps the sender waiting"
	}
	for _, p := range h.processes {
		switch {
		case p.hasEnded && (!isDryRun || p.role != faults.Consumer):
			return p.instance + " is not running"
		case !p.hasEnded && p.isStarting && now < p.readyDeadline():
			return p.instance + " is not ready yet"
		}
	}
	return ""
}

// healthySince returns the start of the period in which the target has been healthy and the harness has not
// stalled. It returns now if the target is not healthy.
func (h *health) healthySince(now time.Duration, isDryRun bool) time.Duration {
	return max(h.undisturbedSince(now, isDryRun), h.lastStallEnd)
}

// undisturbedSince is like healthySince, but ignores the stalls.
func (h *health) undisturbedSince(now time.Duration, isDryRun bool) time.Duration {
	if h.whyUnhealthy(now, isDryRun) != "" {
		return now
	}
	since := max(h.disturbedAt, h.pauses.end())
	for _, p := range h.processes {
		if p.isStarting && !p.hasEnded {
			since = max(since, p.readyDeadline())
		}
	}
	return since
}

// processRoleOf returns the role of the processes that do a role's hop.
func (h *health) processRoleOf(role faults.Role) faults.Role {
	return cmp.Or(h.processRoleByRole[role], role)
}

// running returns the running processes of the role.
func (h *health) running(role faults.Role) (list []*process) {
	role = h.processRoleOf(role)
	for _, p := range h.processes {
		if !p.hasEnded && h.guests.Runs(p.instance, role) {
			list = append(list, p)
		}
	}
	return list
}

// atWorkSince returns when the last of the role's processes connected to a server. A process that has not connected
// counts as being at work when its time to start is over, so the result may lie in the future.
func (h *health) atWorkSince(role faults.Role) (since time.Duration) {
	for _, p := range h.running(role) {
		if p.hasConnected {
			since = max(since, p.connectedAt)
		} else {
			since = max(since, p.startedAt+max(p.startTimeout, slowStartFactor*h.slowestStartByRole[p.role]))
			if p.role == faults.Relay && p.readyAt > 0 { // a scheduler often waits for one period before its first poll
				since = max(since, p.readyAt+slowTimerTime)
			}
		}
	}
	return since
}

// reconnectedSince returns when the role's processes got replies again on all links that faults had broken. A link
// without a reply counts as given up after the timeout, so the result may lie in the future.
func (h *health) reconnectedSince(role faults.Role, timeout time.Duration) (since time.Duration) {
	for _, p := range h.running(role) {
		since = max(since, p.answeredAgainAt)
		for _, faultEnd := range p.faultEndByBrokenLink {
			since = max(since, faultEnd+timeout)
		}
	}
	return since
}

// isStarting reports whether a process of the role has a readiness rule and is not ready.
func (h *health) isStarting(role faults.Role) bool {
	return slices.ContainsFunc(h.running(role), func(p *process) bool { return p.isStarting })
}

func (h *health) lastOpenAt(role faults.Role) (at time.Duration) {
	for _, p := range h.running(role) {
		at = max(at, p.lastOpenAt)
	}
	return at
}

// timeToNoticeSilence returns how long the role's processes may need to notice that a silence has ended their
// connections. It returns 0 if they have no such connections.
func (h *health) timeToNoticeSilence(role faults.Role) (longest time.Duration) {
	if role == h.callerOfConsumer {
		longest = h.timeToNoticeSilence(faults.Consumer)
	}
	for _, p := range h.running(role) {
		if p.silentConns > 0 {
			longest = max(longest, time.Duration(min(max(p.silentConns, minSilentConns), maxSilentConns))*silentConnTime)
		}
	}
	return longest
}

func (h *health) longestStartTimeout() (longest time.Duration) {
	for _, p := range h.processes {
		longest = max(longest, p.startTimeout, slowStartFactor*h.slowestStartByRole[p.role])
	}
	return longest
}

// stalledSince returns how long the harness has stalled after the given time, within the current wait.
func (h *health) stalledSince(since time.Duration) (total time.Duration) {
	for _, s := range h.stalls {
		if s.End() > since {
			total += s.For
		}
	}
	return total
}

// wasHit reports whether a fault has hit a process that does the role's work.
func (h *health) wasHit(role faults.Role) bool {
	return h.wasHitByFault[h.processRoleOf(role)] || slices.ContainsFunc(h.guests, func(g history.Guest) bool { return role == faults.Consumer && h.wasHitByFault[g.Host] })
}
