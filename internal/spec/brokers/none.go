package brokers

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// None is the kind of a target without a broker. Its relay runs handlers, which write their effects to the database.
const None Kind = "none"

func noneDescriptor() Descriptor {
	return Descriptor{
		Kind: None, DisplayName: "no broker", WordForTopic: "nothing",
		CheckTopic: func(string) error { return errors.New("there are no topics without a broker; leave them out") },
		IsAbsent:   true, IsFinal: true, ConnectsOnDemand: true,
		Refusals: func() []Refusal { return nil },
	}
}

// WhyAbsent is the reason why a scenario that needs a broker does not apply to a target of the kind [None].
const WhyAbsent = "it needs a broker, and the target has none"

// IsNeededBy reports whether the fault acts on the broker or on a link to it, or names a point on such a link.
func IsNeededBy(f faults.Fault) bool {
	isOnBroker := func(p faults.Point) bool { return p.Link.Server == faults.Broker }
	return f.Server == faults.Broker || f.On.Server == faults.Broker || slices.ContainsFunc(f.Drop, isOnBroker) ||
		f.At != nil && isOnBroker(*f.At) || f.Until != nil && isOnBroker(*f.Until)
}
