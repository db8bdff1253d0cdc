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

// HopOf returns the hop by which a role works off the outbox, or that of the consumers. A trial without a baseline has only what the
// manifest implies.
func HopOf(t *Trial, role faults.Role) LearnedHop {
	if t.Baseline != nil {
		if i := slices.IndexFunc(t.Baseline.Hops, func(h LearnedHop) bool { return h.Role == role && h.Kind.TakesRow() != (role == faults.Consumer) }); i >= 0 {
			return t.Baseline.Hops[i]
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
