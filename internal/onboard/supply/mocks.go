package supply

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file puts a side service to which the service writes by HTTP behind a destination, so that those calls are tested.

func (sup *Supplier) isCallOfMock(a isolate.Attempt) bool {
	_, isService := sup.Draft.Manifest.Services[a.LedTo]
	return isService && a.Protocol != isolate.ProtocolUnknown && !isolate.IsTelemetry(a)
}

// receiverOf returns the address of a connection, or the name of a mock, which every host name leads to.
func (sup *Supplier) receiverOf(a isolate.Attempt) string {
	if sup.isCallOfMock(a) {
		return a.LedTo
	}
	return a.Addr()
}

// DescribeReceiver says where the service expects a destination.
func DescribeReceiver(d manifest.Destination) string {
	if d.Answer.Service != "" {
		return "the side service " + d.Answer.Service
	}
	return d.Address
}

// mockForEvents returns a call of the mock that may be the first destination, if the service has dialed nothing likelier. The app may
// call a mock for each request, as for a payment, so its calls count only if the user has said that the events go by HTTP.
func (sup *Supplier) mockForEvents(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	_, hasRefused := sup.refusedDestination(attempts, true)
	_, hasCache := sup.UntriedCache(attempts)
	hasEndpoint := sup.Destination().IsWebEndpoint && slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	if hasLikelier := hasRefused || hasCache || hasEndpoint; hasLikelier || manifest.HasOwnConsumer(sup.Draft.Manifest) {
		return isolate.Attempt{}, false
	}
	isKindGiven := sup.IsGiven(service.Broker.Key()) && sup.Destination().IsWebEndpoint
	for _, a := range attempts {
		mayCarryEvents := isKindGiven || a.Role == manifest.RoleRelay && sup.mayChangeKind(attempts)
		if mayCarryEvents && sup.isCallOfMock(a) && !slices.Contains(sup.triedMocks, a.LedTo) {
			return a, true
		}
	}
	return isolate.Attempt{}, false
}

func (sup *Supplier) useMockForEvents(a isolate.Attempt) (why string) {
	sup.triedMocks = append(sup.triedMocks, a.LedTo)
	sup.SetKind(brokers.Kind(a.Protocol), DescribeAttempt(a))
	sup.Draft.Manifest.Broker.Answer.Service = a.LedTo
	return DescribeAttempt(a)
}

// restoreMocks makes plain side services of the mocks again, if the service has failed behind their proxies before it had its orders.
// The proxy passes on only whole answers.
func (sup *Supplier) restoreMocks(f *watch.Findings) (why string) {
	if f.Failure == nil || f.MayLackFurtherDestination() {
		return ""
	}
	for name, d := range sup.Draft.Manifest.Destinations {
		if d.Answer.Service != "" {
			delete(sup.Draft.Manifest.Destinations, name)
			delete(sup.Draft.Notes, draft.Key(faults.DestinationNamed(name)))
			why = "The service failed with a proxy before its side services, so their calls are not tested."
		}
	}
	return why
}
