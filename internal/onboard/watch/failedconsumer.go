package watch

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file reports a consumer that gets the events and cannot handle them. A run without it would pass, and hide just that.

// failsOnEvents reports whether the program has crashed after a delivery, or has made its calls in vain.
func (f *Findings) failsOnEvents(key string) bool {
	if f.FailedProgram != key || !f.hasConsumerFailedAtWork || f.sharesSubscription {
		return false
	}
	return !f.isComplete || f.EffectsByProgram[key].AreCallsInVain
}

// suggestRealAnswer adds to the fix for such a consumer if it has called one of init's stubs.
func (in *Init) suggestRealAnswer(f *Findings) {
	if !f.failsOnEvents(f.FailedProgram) {
		return
	}
	for _, a := range f.Attempts {
		name := in.httpStubAt(a.Addr())
		if name == "" || a.Role != f.FailedProgram {
			continue
		}
		f.Failure.Fix = fmt.Sprintf("it got an empty answer from %s; if it needs a real one, give a mock with --service '%d=COMMAND', or write %s.answer; otherwise look for an error in its log",
			a.Addr(), a.Port, faults.DestinationNamed(name))
		return
	}
}

// httpStubAt returns the name of the destination that accepts any request to the address, or "".
func (in *Init) httpStubAt(addr string) string {
	for _, name := range manifest.DestinationNames(in.Draft.Manifest) {
		if d := in.Draft.Manifest.Destinations[name]; d.Address == addr && brokers.Of(d.Kind).IsWebEndpoint {
			return name
		}
	}
	return ""
}
