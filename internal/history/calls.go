package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// What a consumer sends to a further destination is a call. It is an effect of an event, and no event itself.

// IsLinkOfCalls reports whether the link leads from a consumer's own process to a further destination.
func IsLinkOfCalls(link string) bool { return makesCallsOn(ProgramOf(link), link) }

func makesCallsOn(program faults.Role, link string) bool {
	return ExactServerOf(link).DestinationName() != "" && program.Base() == faults.Consumer
}

// IsCall reports whether the exchange is a consumer's request or mail, and no lookup.
func (x *Exchange) IsCall() bool { return x.Kind.IsPublish() && IsOfCalls(x.First.Wire) }

// FinalEffect returns what the last reading says about one event and one consumer. It is zero if the reading has no such entry.
func FinalEffect(v *View, eventID, consumer string) Effect {
	applied := v.LatestReading(LedgerApplied).Applied
	if i := slices.IndexFunc(applied, func(e Effect) bool { return e.EventID == eventID && e.Consumer == consumer }); i >= 0 {
		return applied[i]
	}
	return Effect{}
}
