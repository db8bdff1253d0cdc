package wire

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file has all that depends on the kind of a fault. A fault freezes its instance or its link when
// it fires, completes its effect when it is announced, and is undone when it is healed.

func (f *armedFault) instance() *instance { return f.board.network.instance(f.firing.Instance) }

func (f *armedFault) freezeInstance() {
	switch f.fault.Do {
	case faults.Kill:
		f.instance().pendingKills++
	case faults.Pause:
		f.instance().pauses++
	}
}

// freezeLink returns false if the link has nothing that the fault could act on.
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

// beforeAnnouncement completes the effects whose result is part of the announcement.
func (f *armedFault) beforeAnnouncement() {
	if f.fault.Do == faults.Silence {
		f.link.freezing--
		if !f.board.closed {
			f.silence = f.link.silence()
			f.firing.Unaware = len(f.silence.unaware)
		}
	}
}

// afterAnnouncement completes the effects that the history must show after the fault.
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

// undo ends the effect of a fault that has fired. It returns false for a fault that has no lasting effect here.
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

// Sever completes one kill, after the process has been killed and waited for. It drops all held
// frames of the instance and closes its connections on both sides. With linger, the server's side stays
// open until CloseLingering. When no other kill of the instance is in progress, its new connections pass.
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
