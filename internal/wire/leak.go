package wire

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
)

// The proxies check their own work: a fault that is to stop all traffic has leaked if a byte leaves meanwhile. The check
// reads only the fault's description and its state. It must not share a counter or a flag with effects.go, or one mistake
// would both cause a leak and hide it.

// planCheckedWrite is planNextWrite, and charges the bytes to each fault that should have stopped them. It looks at the faults
// first, because one write may hold the frames that came before a fault's point. A write that was planned before the fault
// fired is in flight, and is no leak.
func (h *connDirection) planCheckedWrite() pendingWrite {
	var inEffect []*armedFault
	for _, f := range h.conn.board.faults {
		if f.forbidsTrafficOn(h.conn) {
			inEffect = append(inEffect, f)
		}
	}
	write := h.planNextWrite()
	for _, f := range inEffect {
		f.leakedBytes += len(write.bytes)
	}
	return write
}

func (f *armedFault) forbidsTrafficOn(c *conn) bool {
	if f.state != stateFiring && f.state != StateFired {
		return false
	}
	switch fired := &f.firingReport; {
	case f.fault.Do == faults.Pause:
		return c.link.name.Instance == fired.Instance
	case f.fault.Do == faults.Hang && f.fault.OneConnection:
		return c.id == fired.ConnID
	case f.fault.Do == faults.Hang, f.fault.Do == faults.Cut && f.fault.HasDowntime():
		return c.link.name == fired.Link
	}
	return false
}

func (f *armedFault) describeLeak() string {
	return fmt.Sprintf("a proxy of %s forwarded %d bytes during the %s, which is a defect of outboxtest", f.firingReport.Instance, f.leakedBytes, f.fault.Do)
}
