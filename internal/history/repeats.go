package history

import (
	"cmp"
	"time"
)

// VainLeast is how often something is tried in good health, for ten times the promise, until it is
// taken for tried in vain: an event is given to a consumer that does not apply it, or is published
// again by a relay that does not get rid of it.
const VainLeast = 5

// PatienceMost is the longest wait for a repeat that a trial affords. The default of
// JetStream and of SQS is 30 seconds.
const PatienceMost = time.Minute

// GivenAgain tells when a consumer was first given an event, and whether a consumer has been given
// an event again that it had before the fault with the index.
func GivenAgain(h []Event, fault int) (first time.Duration, again bool) {
	before, struck := map[[2]string]bool{}, false
	for _, e := range h {
		struck = struck || e.Fault != nil && e.Fault.Index == fault
		if w := e.Wire; w != nil && w.EventID != "" && w.Label != "publish" && RoleOf(w.Link) == "consumer" {
			given := [2]string{w.Consumer, w.EventID}
			first, again = cmp.Or(first, e.At), again || struck && before[given]
			before[given] = before[given] || !struck
		}
	}
	return first, again
}
