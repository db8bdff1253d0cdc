package supply

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// mayChangeKind reports whether the kind of destination is still a guess. A connection to a broker settles it. One to an
// HTTP endpoint does not, because it may carry telemetry, and neither does one to a server that may be a cache.
func (sup *Supplier) mayChangeKind(attempts []isolate.Attempt) bool {
	usesBroker := !sup.svc.Destination().IsFinal && !sup.svc.Destination().MayBeCache && slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	isSettled := sup.hasSeenBroker || sup.svc.IsGiven(service.Broker.Key()) || usesBroker
	return sup.svc.Draft.Manifest.Isolate && !isSettled
}

// refusedBroker returns a refused connection to another kind of broker.
func (sup *Supplier) refusedBroker(attempts []isolate.Attempt) (isolate.Attempt, bool) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
		_, isBroker := brokers.Find(func(d brokers.Descriptor) bool {
			return isolate.Protocol(d.Kind) == a.Protocol && !d.MayBeCache && !d.IsFinal
		})
		return a.LedTo == "" && isBroker && !isolate.IsTelemetry(a)
	})
	if i < 0 || !sup.mayChangeKind(attempts) {
		return isolate.Attempt{}, false
	}
	return attempts[i], true
}

// KeepKind says that no connection changes the kind of the first destination any more.
func (sup *Supplier) KeepKind() { sup.hasSeenBroker = true }

// SetKind changes the first destination.
func (sup *Supplier) SetKind(kind brokers.Kind, why string) {
	sup.svc.Draft.Manifest.Broker = manifest.Broker{Kind: string(kind), Topics: sup.svc.Draft.Manifest.Broker.Topics}
	sup.svc.Draft.Note(service.Broker.Key(), "%s", why)
	sup.placeCaches()
}

// DescribeAttempt returns a sentence about a connection.
func DescribeAttempt(a isolate.Attempt) string {
	return fmt.Sprintf("The service spoke to %s at %s:%d.", brokers.Of(string(a.Protocol)).DisplayName, a.Host, a.Port)
}
