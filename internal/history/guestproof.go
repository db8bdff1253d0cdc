package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// A relay's work after its publish and a guest's work after the delivery begin at the same moment. This file reads a history in
// which the first delivery was held back to part them, and says what may be learned as the guest's effects.

// IsGuestApart reports whether none of the guest's outputs can be the relay's. Usually the relay has finished while the delivery
// waited. If the answer to its publish waited behind that delivery, the guest must have shown each output before that answer.
func IsGuestApart(v *View, g Guest, calls []time.Duration) bool {
	sent := v.ExchangesAsSent()
	first := v.firstDelivery(sent, g.Program)
	if first == nil {
		return false
	}
	publish := sent.First(func(x *Exchange) bool { return x.IsPublish() && x.Conn == first.Conn && v.isAfterFirstCall(x.First) })
	if publish == nil || publish.DoneIndex < first.DoneIndex {
		return true
	}
	isShown := map[label.Label]bool{}
	for _, x := range sent {
		if x.Program() != g.Program || !x.Writes() {
			continue
		}
		if isShown[x.Label] = isShown[x.Label] || x.SentIndex < publish.DoneIndex; !isShown[x.Label] {
			return false
		}
	}
	return len(calls) == 0 || calls[0] < v.Events[publish.DoneIndex].At
}

// IsGuestAtWork reports whether the guest held a delivery at this time, or had only just got or settled one.
func IsGuestAtWork(v *View, program faults.Role, at time.Duration) bool {
	const moment = 250 * time.Millisecond
	var unsettled int
	var busyUntil time.Duration
	for _, x := range v.ExchangesAsSent() {
		change := x.changeOfUnsettled()
		if x.Program() != program || change == 0 || x.DoneIndex < 0 {
			continue
		}
		if doneAt := v.Events[x.DoneIndex].At; doneAt <= at {
			unsettled, busyUntil = max(0, unsettled+change), max(busyUntil, doneAt+moment)
		}
	}
	return unsettled > 0 || at < busyUntil
}
