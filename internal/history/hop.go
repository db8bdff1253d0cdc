package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// HopKind says what a hop does, whichever process does it.
type HopKind string

// These constants are the kinds of hop.
const (
	AppHop      HopKind = "app"      // takes a request
	RelayHop    HopKind = "relay"    // takes an outbox row, and hands its event on
	HandlerHop  HopKind = "handler"  // takes an outbox row, and commits its effect
	ConsumerHop HopKind = "consumer" // takes a delivery
)

// TakesRow reports whether the input of such a hop is a row of an outbox.
func (k HopKind) TakesRow() bool { return k == RelayHop || k == HandlerHop }

// LearnedHop is what a fault-free trial has shown of a hop, and what another trial can recognize.
type LearnedHop struct {
	Kind HopKind     `json:"kind"`
	Role faults.Role `json:"role"`
	// Marks has the [Wire.SQL] of the writes by which the hop settles its input, and by which it takes none.
	Marks []uint32 `json:"marks,omitempty"`
}

// ProducerOf returns the role that owes the events according to the manifest. Probes and waits name it for the outbox's hop, whichever
// process does that hop, because [faults.Consumer] there stands for the effects.
func ProducerOf(t *Trial) faults.Role {
	if slices.Contains(t.Roles, string(faults.Relay)) {
		return faults.Relay
	}
	return faults.App
}

// HopOf returns the hop that works off the outbox for [ProducerOf], and the hop that takes deliveries for the consumer. A trial without
// a baseline has only what the manifest implies.
func HopOf(t *Trial, role faults.Role) LearnedHop {
	if t.Baseline != nil {
		isOwn := func(h LearnedHop) bool { return h.Role == role && h.Kind.TakesRow() != (role == faults.Consumer) }
		if i := slices.IndexFunc(t.Baseline.Hops, isOwn); i >= 0 {
			return t.Baseline.Hops[i]
		}
		if role == ProducerOf(t) && IsRelayedByConsumer(t.Baseline.Hops) {
			return t.Baseline.Hops[0]
		}
	}
	switch {
	case role == faults.Consumer:
		return LearnedHop{Kind: ConsumerHop, Role: role}
	case t.HasHandlers():
		return LearnedHop{Kind: HandlerHop, Role: role}
	}
	return LearnedHop{Kind: RelayHop, Role: role}
}

// IsRelayedByConsumer reports whether a consumer's process does the first hop after the request.
func IsRelayedByConsumer(hops []LearnedHop) bool {
	return len(hops) > 0 && hops[0].Kind == RelayHop && hops[0].Role == faults.Consumer
}
