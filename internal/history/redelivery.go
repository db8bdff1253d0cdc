package history

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// MinFailedAttempts is the number of failed attempts after which the harness assumes that more attempts will not
// help. The system must also have been healthy for ten times the delivery deadline. An attempt is a redelivery
// that a consumer does not apply, a publish of an event that the broker already has, or a restart in a crash loop.
const MinFailedAttempts = 5

// MinEndlessDeliveries is more than the usual limits on the deliveries of one message, such as the 20 of a quorum queue.
const MinEndlessDeliveries = 26

// MaxRedeliveryWait is the longest time that a trial waits for a redelivery. JetStream and SQS redeliver after 30
// seconds by default.
const MaxRedeliveryWait = time.Minute

// RedeliveredAfterFault returns the time of the first delivery to a consumer. It also reports whether any event
// was delivered both before and after the fault with the given index.
func RedeliveredAfterFault(h []Event, faultIndex int) (firstDeliveryAt time.Duration, wasRedelivered bool) {
	deliveredBefore, afterFault := map[[2]string]bool{}, false
	for _, e := range h {
		afterFault = afterFault || e.Fault != nil && e.Fault.Index == faultIndex
		hasEvent := e.Wire != nil && e.Wire.EventID != ""
		if w := e.Wire; hasEvent && label.KindOf(w.Label) != label.KindPublish && RoleBehind(w) == faults.Consumer {
			delivery := [2]string{w.Consumer, w.EventID}
			firstDeliveryAt, wasRedelivered = cmp.Or(firstDeliveryAt, e.At), wasRedelivered || afterFault && deliveredBefore[delivery]
			deliveredBefore[delivery] = deliveredBefore[delivery] || !afterFault
		}
	}
	return firstDeliveryAt, wasRedelivered
}
