package wire

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file contains all code that depends on the kind of a fault. When a fault fires, it first blocks the traffic
// of its instance or link. The rest of its effect follows when the fault is reported to [Options.Fired].
// [Board.Heal] undoes the effect.

func (f *armedFault) instance() *instance { return f.board.network.instance(f.firing.Instance) }

func (f *armedFault) freezeInstance() {
	switch f.fault.Do {
	case faults.Kill:
		f.instance().pendingKills++
	case faults.Pause:
		f.instance().pauses++
	}
}

// freezeLink blocks the link's traffic for a cut, a silence or a hang. It returns false for a silence if the link
// has no open connection.
func (f *armedFault) freezeLink() bool {
	switch f.fault.Do {
	case faults.Cut:
		f.link.freezing++
		if f.fault.For > 0 {
			f.link.outages++
		}
	case faults.Silence:
		if len(f.link.liveConns()) == 0 {
			f.missReason = fmt.Sprintf("%s had no open connection", f.link.name)
			return false
		}
		f.link.freezing++
	case faults.Hang:
		f.link.hangs++
	}
	return true
}

// beforeAnnouncement silences the connections before a silence fault is reported, because the report includes the
// number of clients that will never notice.
func (f *armedFault) beforeAnnouncement() {
	if f.fault.Do == faults.Silence {
		f.link.freezing--
		if !f.board.closed {
			f.silence = f.link.silence()
			f.firing.Unaware = len(f.silence.unaware)
		}
	}
}

// afterAnnouncement closes the connections of a cut, or releases a hold that is already over. These effects must
// appear in the history after the fault itself.
func (f *armedFault) afterAnnouncement() {
	switch f.fault.Do {
	case faults.Cut:
		f.link.freezing--
		for c := range f.link.conns {
			c.sever()
		}
		for _, l := range f.instance().links {
			for c := range l.conns {
				if c.up.heldBy(f) || c.down.heldBy(f) {
					c.sever()
				}
			}
		}
	case faults.Hold:
		if f.untilSeen {
			f.untilSeen = false
			f.release()
		}
	}
}

// heldBy reports whether the fault holds back a frame in this direction.
func (h *direction) heldBy(f *armedFault) bool {
	return slices.ContainsFunc(h.queue, func(w queuedFrame) bool { return slices.Contains(w.holders, f) })
}

// undo ends the effect of a fault that has fired. It returns false if the fault has no lasting effect on the
// proxy.
func (f *armedFault) undo() bool {
	switch do := f.fault.Do; {
	case do == faults.Hang:
		f.link.hangs--
	case do == faults.Silence:
		f.silence.heal()
	case do == faults.Pause:
		f.instance().pauses--
	case f.fault.For > 0:
		f.link.outages--
	default:
		return f.fault.Keeps()
	}
	return true
}

// Sever closes both sides of a killed instance's connections and drops its held frames. Call it once for each
// kill, after the process has exited. If linger is true, the server's side stays open until CloseLingering. The
// instance's new connections work as soon as no other kill of it is in progress.
func (b *Board) Sever(i faults.Instance, linger bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	in := b.network.instance(i)
	for _, l := range in.links {
		for c := range l.conns {
			if c.dead {
				continue
			}
			c.clientKilled = true
			c.linger = linger && !c.ended && !b.closed
			c.sever()
		}
		l.wakePipes()
	}
	if in.pendingKills > 0 {
		in.pendingKills--
	}
	b.notifyChange()
}

// CloseLingering closes the server's side of the connections that Sever left open.
func (b *Board) CloseLingering(i faults.Instance) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.instance(i).links {
		for c := range l.conns {
			c.linger = false
		}
		l.wakePipes()
	}
}
