package supply

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// mayChangeKind reports whether the kind of destination is still a guess. A connection to a broker settles it. One to an
// HTTP endpoint does not, because it may carry telemetry, and neither does one to a server that may be a cache.
func (sup *Supplier) mayChangeKind(attempts []isolate.Attempt) bool {
	usesBroker := !sup.Destination().IsFinal && !sup.Destination().MayBeCache && slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	isSettled := sup.hasSeenBroker || sup.IsGiven(service.Broker.Key()) || usesBroker
	return sup.Draft.Manifest.Isolate && !isSettled
}

// refusedDestination returns a refused connection to another kind of destination: to a final one that has not been tried
// if isFinal is true, and otherwise to a broker.
func (sup *Supplier) refusedDestination(attempts []isolate.Attempt, isFinal bool) (isolate.Attempt, bool) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
		if isCall := isFinal && faults.Role(a.Role).Base() == faults.Consumer; isCall || isolate.IsTelemetry(a) {
			return false
		}
		d, isKnown := brokers.Find(func(d brokers.Descriptor) bool { return isolate.Protocol(d.Kind) == a.Protocol && !d.MayBeCache })
		isUntried := isKnown && !slices.Contains(sup.TriedKinds, d.Kind)
		return a.LedTo == "" && isUntried && d.IsFinal == isFinal
	})
	if i < 0 || !sup.mayChangeKind(attempts) {
		return isolate.Attempt{}, false
	}
	return attempts[i], true
}

// finalDestination returns the kind to try for a service whose events were not seen, and what suggests that kind. The
// result why is empty if there is none.
func (sup *Supplier) finalDestination(attempts []isolate.Attempt, f *watch.Findings) (kind brokers.Kind, why string) {
	if a, ok := sup.refusedDestination(attempts, true); ok {
		return brokers.Kind(a.Protocol), DescribeAttempt(a)
	}
	if a, ok := sup.UntriedCache(attempts); ok {
		return brokers.Kind(a.Protocol), DescribeAttempt(a)
	}
	if a, ok := sup.mockForEvents(attempts); ok {
		return brokers.Kind(a.Protocol), DescribeAttempt(a)
	}
	if isUntried := !slices.Contains(sup.TriedKinds, brokers.None) && sup.mayChangeKind(attempts); isUntried && f.Handlers.AreKnown() && !manifest.HasOwnConsumer(sup.Draft.Manifest) {
		return brokers.None, "The service sent no event anywhere, and changed rows for each order after its commit."
	}
	return "", ""
}

// tryFinalDestination changes the kind if the orders were committed and no event came. If nothing has polled, the
// processes that may be the relay come first.
func (sup *Supplier) tryFinalDestination(f *watch.Findings) (why string) {
	if !f.MayLackDestination() || sup.hasRelayToTry(f) {
		return ""
	}
	if a, ok := sup.mockForEvents(f.Attempts); ok {
		return sup.useMockForEvents(a)
	}
	kind, why := sup.finalDestination(f.Attempts, f)
	if kind == brokers.None && len(sup.Draft.Manifest.Destinations) > 0 {
		return sup.dropFurtherDestinations()
	}
	if why != "" {
		sup.TriedKinds = append(sup.TriedKinds, kind)
		sup.SetKind(kind, why)
	}
	return why
}

// SetKind changes the first destination.
func (sup *Supplier) SetKind(kind brokers.Kind, why string) {
	sup.Draft.Manifest.Broker = manifest.Broker{Kind: string(kind), Topics: sup.Draft.Manifest.Broker.Topics}
	sup.Draft.Note(service.Broker.Key(), "%s", why)
	sup.placeCaches()
}

// DescribeAttempt returns a sentence about a connection.
func DescribeAttempt(a isolate.Attempt) string {
	return fmt.Sprintf("The service spoke to %s at %s:%d.", brokers.Of(string(a.Protocol)).DisplayName, a.Host, a.Port)
}
