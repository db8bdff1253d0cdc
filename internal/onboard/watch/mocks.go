package watch

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file puts a side service to which the service writes by HTTP behind a destination, so that those calls are tested.

func (in *Init) isCallOfMock(a isolate.Attempt) bool {
	_, isService := in.Draft.Manifest.Services[a.LedTo]
	return isService && a.Protocol != isolate.ProtocolUnknown && !isolate.IsTelemetry(a)
}

// receiverOf returns the address of a connection, or the name of a mock, which every host name leads to.
func (in *Init) receiverOf(a isolate.Attempt) string {
	if in.isCallOfMock(a) {
		return a.LedTo
	}
	return a.Addr()
}

// describeReceiver says where the service expects a destination.
func describeReceiver(d manifest.Destination) string {
	if d.Answer.Service != "" {
		return "the side service " + d.Answer.Service
	}
	return d.Address
}

// mockForEvents returns a call of the mock that may be the first destination, if the service has dialed nothing likelier. The app may
// call a mock for each request, as for a payment, so its calls count only if the user has said that the events go by HTTP.
func (in *Init) mockForEvents(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	_, hasRefused := in.refusedDestination(attempts, true)
	_, hasCache := in.untriedCache(attempts)
	hasEndpoint := in.destination().IsWebEndpoint && slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	if hasLikelier := hasRefused || hasCache || hasEndpoint; hasLikelier || manifest.HasOwnConsumer(in.Draft.Manifest) {
		return isolate.Attempt{}, false
	}
	isKindGiven := in.isGiven[Broker.Key()] && in.destination().IsWebEndpoint
	for _, a := range attempts {
		mayCarryEvents := isKindGiven || a.Role == manifest.RoleRelay && in.mayChangeKind(attempts)
		if mayCarryEvents && in.isCallOfMock(a) && !slices.Contains(in.triedMocks, a.LedTo) {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

func (in *Init) useMockForEvents(a isolate.Attempt) (why string) {
	in.triedMocks = append(in.triedMocks, a.LedTo)
	in.setKind(brokers.Kind(a.Protocol), describeAttempt(a))
	in.Draft.Manifest.Broker.Answer.Service = a.LedTo
	return describeAttempt(a)
}

// restoreMocks makes plain side services of the mocks again, if the service has failed behind their proxies before it had its orders.
// The proxy passes on only whole answers.
func (in *Init) restoreMocks(f *Findings) (why string) {
	if f.Failure == nil || f.mayLackFurtherDestination() {
		return ""
	}
	for name, d := range in.Draft.Manifest.Destinations {
		if d.Answer.Service != "" {
			delete(in.Draft.Manifest.Destinations, name)
			delete(in.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
			why = "The service failed with a proxy before its side services, so their calls are not tested."
		}
	}
	return why
}
