package watch

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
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

// suggestRealAnswer replaces the fix for a failed process that has called one of init's stubs.
func (in *Init) suggestRealAnswer(f *Findings) {
	if advice := in.adviceOnStub(f.Attempts, f.FailedProgram); advice != "" {
		f.Failure.Fix = advice + "; otherwise look for an error in its log"
	}
}

// adviceOnStub returns "" unless the program has called a stub, whose answer it may have needed.
func (in *Init) adviceOnStub(attempts []isolate.Attempt, program string) string {
	for _, a := range attempts {
		if name := in.httpStubAt(a.Addr()); name != "" && a.Role == program {
			return fmt.Sprintf("it got an empty answer from %s; if it needs a real one, give a mock or that server with --service '%d=COMMAND', or write %s.answer",
				a.Addr(), a.Port, faults.DestinationNamed(name))
		}
	}
	return ""
}

// httpStubAt returns the name of the destination that accepts any request to the address, or "".
func (in *Init) httpStubAt(addr string) string {
	for _, name := range manifest.DestinationNames(in.Draft.Manifest) {
		if d := in.Draft.Manifest.Destinations[name]; d.Address == addr && brokers.Of(d.Kind).IsWebEndpoint && d.Answer.Service == "" {
			return name
		}
	}
	return ""
}
