package wire

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file contains all code that depends on the kind of a fault. When a fault fires, it first blocks the traffic
// of its instance or link. The rest of its effect follows when the fault is reported to [Options.OnFaultFired].
// [Board.Heal] undoes the effect. A refusal blocks nothing, and has its effect in refuse.go.

func (f *armedFault) affectedInstance() *instance {
	return f.board.network.instance(f.firingReport.Instance)
}

func (f *armedFault) blockInstanceTraffic() {
	switch f.fault.Do {
	case faults.Kill:
		f.affectedInstance().pendingKillCount++
	case faults.Pause:
		f.affectedInstance().activePauseCount++
	}
}

// blockLinkTraffic blocks the link's traffic for a cut, a silence or a hang. It returns false for a silence if the link
// has no open connection. The argument is the connection of the fault's point, or nil.
func (f *armedFault) blockLinkTraffic(c *conn) bool {
	switch f.fault.Do {
	case faults.Cut:
		f.link.pendingCutAndSilenceCount++
		if f.fault.DurationText() != "" {
			f.link.activeOutageCount++
		}
	case faults.Silence:
		if len(f.link.liveConns()) == 0 {
			f.notFiredReason = fmt.Sprintf("%s had no open connection", f.link.name)
			return false
		}
		f.link.pendingCutAndSilenceCount++
	case faults.Hang:
		if f.fault.OneConnection {
			f.hungConn = c
			c.activeHangCount++
		} else {
			f.link.activeHangCount++
		}
	}
	return true
}

// applyEffectsBeforeReport silences the connections before a silence fault is reported, because the report includes the
// number of clients that will never notice. It returns an error if the fault cannot have its effect.
func (f *armedFault) applyEffectsBeforeReport() (err error) {
	if f.fault.Do == faults.Silence {
		f.link.pendingCutAndSilenceCount--
		if !f.board.closed {
			f.silencedConns, err = f.link.silenceOpenConns()
			f.firingReport.SilencedConnsWithoutHeartbeat = len(f.silencedConns.connsWithoutHeartbeat)
		}
	}
	return err
}

// applyEffectsAfterReport closes the connections for a cut fault. For a hold fault, it releases the request if the
// trial has already reached the point in Fault.Until. These effects must appear in the history after the fault
// itself.
func (f *armedFault) applyEffectsAfterReport() {
	switch f.fault.Do {
	case faults.Cut:
		f.link.pendingCutAndSilenceCount--
		for c := range f.link.conns {
			c.breakConnection()
		}
		for _, l := range f.affectedInstance().links {
			for c := range l.conns {
				if c.toServer.hasFrameHeldBy(f) || c.toClient.hasFrameHeldBy(f) {
					c.breakConnection()
				}
			}
		}
	case faults.Hold:
		if f.releasePointReached {
			f.releasePointReached = false
			f.releaseHeldRequest()
		}
	}
}

// hasFrameHeldBy reports whether the fault holds back a frame in this direction.
func (h *connDirection) hasFrameHeldBy(f *armedFault) bool {
	return slices.ContainsFunc(h.frameQueue, func(w queuedFrame) bool { return slices.Contains(w.holdingFaults, f) })
}

// undoEffects ends the effect of a fault that has fired. It returns false if the fault has no lasting effect on the
// proxy.
func (f *armedFault) undoEffects() bool {
	switch do := f.fault.Do; {
	case f.actsOnServer():
		f.releaseServerTraffic()
	case f.hungConn != nil:
		f.hungConn.activeHangCount--
	case do == faults.Hang:
		f.link.activeHangCount--
	case do == faults.Silence:
		f.silencedConns.endSilence()
	case do == faults.Pause:
		f.affectedInstance().activePauseCount--
	case do == faults.Refuse:
		return f.endRefusal()
	case do == faults.Cut && f.fault.DurationText() != "":
		f.link.activeOutageCount--
	default:
		return f.fault.Keeps()
	}
	return true
}

// CloseKilledInstanceConns closes both sides of a killed instance's connections and drops its held frames. Call it once for each
// kill, after the process has exited. If linger is true, the server's side stays open until CloseLingeringConns is called. The
// instance's new connections work as soon as no other kill of it is in progress.
func (b *Board) CloseKilledInstanceConns(i faults.Instance, linger bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	in := b.network.instance(i)
	for _, l := range in.links {
		for c := range l.conns {
			if c.isBroken {
				continue
			}
			c.clientKilled = true
			c.keepServerSideOpen = linger && !c.closeReported && !b.closed
			c.breakConnection()
		}
		l.wakeForwarders()
	}
	if in.pendingKillCount > 0 {
		in.pendingKillCount--
	}
	b.notifyChange()
}

// CloseKilledChildConn drops the message that a fault keeps back, together with its connection, and ends that fault. The instance's
// other connections may belong to processes that still run.
func (b *Board) CloseKilledChildConn(faultIndex int) {
	b.mu.Lock()
	f := b.faults[faultIndex]
	for c := range f.link.conns {
		if c.id == f.firingReport.ConnID && !c.isBroken {
			c.clientKilled = true
			c.breakConnection()
		}
	}
	b.mu.Unlock()
	b.Heal(faultIndex)
}

// CloseLingeringConns closes the server's side of the connections that CloseKilledInstanceConns left open.
func (b *Board) CloseLingeringConns(i faults.Instance) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.instance(i).links {
		for c := range l.conns {
			c.keepServerSideOpen = false
		}
		l.wakeForwarders()
	}
}
