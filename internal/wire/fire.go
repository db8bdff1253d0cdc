package wire

import (
	"errors"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// armedFault is a scheduled fault together with its current state. Board.mu guards it.
type armedFault struct {
	board               *Board
	index               int
	fault               faults.Fault
	state               State
	releasePointReached bool          // the trial has reached the point in Fault.Until, which releases a hold
	notFiredReason      string        // why the fault did not fire although the trial reached its point
	isImpossible        bool          // see Status.IsImpossible
	isSignalled         bool          // see Board.MarkSignalled
	leakedBytes         int           // what was forwarded although the fault forbade it
	trigger             *faultTrigger // that of Fault.At, or nil
	link                *link
	hungConn            *conn // the one connection that a hang blocks, or nil if it blocks the link
	silencedConns       silencedConns
	serverPhase         ShutdownPhase
	firingReport        FiredFault
	timer               *time.Timer
	// onFired, if set, is called instead of Options.OnFaultFired. Only [Board.HoldNextRequest] sets it, because that hold is not
	// one of the trial's faults.
	onFired func()
}

// validateFaults checks each of the new faults and returns all errors.
func (b *Board) validateFaults(fs []faults.Fault) error {
	var errs []error
	for i, f := range fs {
		if err := validateFault(f); err != nil {
			errs = append(errs, fmt.Errorf("fault %d (%s): %w", len(b.faults)+i, f, err))
		}
	}
	return errors.Join(errs...)
}

// validateFault returns the reasons why the proxies cannot inject the fault as it is written.
func validateFault(f faults.Fault) error {
	errs := []error{f.Validate()}
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if f.On.Role != "" && f.On.Index == faults.Any && (f.At == nil || f.At.Link.Role != f.On.Role) {
		bad("%s %s does not say which replica: use %s.0", f.Do, f.On.Instance, f.On.Role)
	}
	if f.Do == faults.Hold && f.On.Role != "" {
		bad("hold keeps back the request of its own point: leave %s out", f.On.Instance)
	}
	for _, p := range triggersOfFault(f) {
		if p.point.Link.Role == "" || p.point.Link.Server == "" || p.point.Label == "" || p.point.N < 0 {
			bad("point %s is not complete", p.point)
		}
	}
	return errors.Join(errs...)
}

// scheduleFault schedules a fault. For each point of the fault, the function skipped returns how many earlier requests with
// the same label to ignore.
func (b *Board) scheduleFault(f faults.Fault, skipped func(faults.Point) int) {
	a := &armedFault{board: b, index: len(b.faults), fault: f, state: StateArmed}
	b.faults = append(b.faults, a)
	for _, w := range triggersOfFault(f) {
		w.fault, w.ignoredCount = a, skipped(w.point)
		if w.purpose == purposeFire {
			a.trigger = &w
		}
		b.triggers.add(&w)
	}
}

// isHoldingFrames reports whether the fault still holds back the frames that it has matched.
func (f *armedFault) isHoldingFrames() bool {
	if f.actsOnServer() {
		return f.holdsPointMessage()
	}
	if f.fault.Keeps() {
		return (f.state == stateFiring || f.state == StateFired) && !f.releasePointReached
	}
	return f.state == StateArmed || f.state == stateFiring
}

// fire finds the instance or link that the fault acts on, and blocks its traffic. It returns false if there is
// nothing to act on. For a time-based fault, c and m are nil.
func (f *armedFault) fire(c *conn, m *numberedEvent) bool {
	target := f.fault.On
	f.firingReport = FiredFault{FaultIndex: f.index, Fault: f.fault}
	var pointLink faults.Link
	if c != nil {
		pointLink = c.link.name
		f.firingReport.ConnID, f.firingReport.Label, f.firingReport.RequestNumber = c.id, m.label, m.number.onLink
		f.firingReport.ExchangeID, f.firingReport.ClientPort = m.event.Exchange, c.clientPort()
		if target.Role == "" {
			target = pointLink
		} else if target.Index == faults.Any {
			target.Index = pointLink.Index
		}
	}
	f.firingReport.Instance, f.firingReport.Link = target.Instance, target
	if f.actsOnServer() {
		f.holdServerTraffic()
	} else if f.fault.Do.OnProcess() && !f.fault.Keeps() {
		if target.Server == "" {
			f.firingReport.Link = pointLink
		}
		f.blockInstanceTraffic()
	} else if f.link = f.board.network.linksByName[target]; f.link == nil {
		f.notFiredReason = fmt.Sprintf("there is no link %s", target)
		return false
	} else if f.fault.Do == faults.Refuse && !f.beginRefusal(c, m) || !f.blockLinkTraffic(c) {
		return false
	}
	f.state = stateFiring
	return true
}

// reportFired reports that the fault has fired, and completes its effect on the connections. A fault
// that cannot have its effect counts as not fired.
func (f *armedFault) reportFired() {
	if f.state != stateFiring {
		return
	}
	b := f.board
	f.state = StateFired
	b.notifyChange()
	if err := f.applyEffectsBeforeReport(); err != nil {
		// A weaker fault in its place would let a target pass that the real one fails.
		f.state, f.notFiredReason = StateDisarmed, err.Error()
		b.network.wakeForwarders()
		return
	}
	switch {
	case f.onFired != nil:
		f.onFired()
	case b.options.OnFaultFired != nil && !b.closed:
		b.options.OnFaultFired(f.firingReport)
	}
	f.applyEffectsAfterReport()
	b.network.wakeForwarders()
}

// releaseHeldRequest forwards a held request, because the trial has reached the point in Fault.Until.
func (f *armedFault) releaseHeldRequest() {
	if f.releasePointReached {
		return
	}
	f.releasePointReached = true
	if f.state != StateFired {
		return // the hold has not been reported yet, and reportFired will release the request
	}
	b := f.board
	f.state = StateReleased
	b.notifyChange()
	if b.options.OnHoldReleased != nil && !b.closed {
		b.options.OnHoldReleased(f.firingReport)
	}
	b.network.wakeForwarders()
}

// Heal ends the fault that has the given index. Held messages are forwarded in their original order, and a link in
// an outage accepts connections again. A fault that has not fired yet is cancelled. Heal has no effect after a
// kill, after a cut without a duration, or after a refusal that lasts for the connection.
func (b *Board) Heal(index int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f := b.faults[index]
	f.reportFired() // a fault that has fired may be unreported, because earlier bytes are still being written
	switch {
	case f.state == StateArmed:
		f.state = StateDisarmed
	case f.state == StateFired && f.undoEffects():
		f.state = StateHealed
	default:
		return
	}
	b.notifyChange()
	b.network.wakeForwarders()
}
