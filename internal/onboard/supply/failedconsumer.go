package supply

import (
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file reports a consumer that gets the events and cannot handle them. A run without it would pass, and hide just that.

// SuggestRealAnswer replaces the fix for a failed process that has called one of init's stubs.
func (sup *Supplier) SuggestRealAnswer(f *watch.Findings) {
	if advice := sup.AdviceOnStub(f.Attempts, f.FailedProgram); advice != "" {
		f.Failure.Fix = advice + "; otherwise look for an error in its log"
	}
}

// AdviceOnStub returns "" unless the program has called a stub, whose answer it may have needed.
func (sup *Supplier) AdviceOnStub(attempts []isolate.Attempt, program string) string {
	for _, a := range attempts {
		if name := sup.httpStubAt(a.Addr()); name != "" && a.Role == program {
			return fmt.Sprintf("it got an empty answer from %s; if it needs a real one, give a mock or that server with --service '%d=COMMAND', or write %s.answer",
				a.Addr(), a.Port, faults.DestinationNamed(name))
		}
	}
	return ""
}

// httpStubAt returns the name of the destination that accepts any request to the address, or "".
func (sup *Supplier) httpStubAt(addr string) string {
	for _, name := range manifest.DestinationNames(sup.svc.Draft.Manifest) {
		if d := sup.svc.Draft.Manifest.Destinations[name]; d.Address == addr && brokers.Of(d.Kind).IsWebEndpoint && d.Answer.Service == "" {
			return name
		}
	}
	return ""
}
