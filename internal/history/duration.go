package history

import "time"

// DurationOfFault returns how long the fault with this index has lasted, or 0 if it has not fired and ended.
func DurationOfFault(h []Event, index int) time.Duration {
	var firedAt time.Duration
	for _, e := range h {
		switch {
		case e.Fault == nil || e.Fault.Index != index:
		case e.Fault.What == FaultFired:
			firedAt = e.At
		case e.Fault.What == FaultHealed:
			return e.At - firedAt
		}
	}
	return 0
}
