package watch

import (
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file finds out to which kind of destination a service sends its events.

func (in *Init) destination() brokers.Descriptor { return brokers.Of(in.Draft.Manifest.Broker.Kind) }

// mayChangeKind reports whether the kind of destination is still a guess. A connection to a broker settles it. One to an
// HTTP endpoint does not, because it may carry telemetry, and neither does one to a server that may be a cache.
func (in *Init) mayChangeKind(attempts []isolate.Attempt) bool {
	usesBroker := !in.destination().IsFinal && !in.destination().MayBeCache && slices.ContainsFunc(attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker })
	return in.Draft.Manifest.Isolate && !in.hasSeenBroker && !in.isGiven[Broker.Key()] && !usesBroker
}

// refusedDestination returns a refused connection to another kind of destination: to a final one that has not been tried
// if isFinal is true, and otherwise to a broker.
func (in *Init) refusedDestination(attempts []isolate.Attempt, isFinal bool) (isolate.Attempt, bool) {
	i := slices.IndexFunc(attempts, func(a isolate.Attempt) bool {
		if isCall := isFinal && faults.Role(a.Role).Base() == faults.Consumer; isCall || isolate.IsTelemetry(a) {
			return false
		}
		d, isKnown := brokers.Find(func(d brokers.Descriptor) bool { return isolate.Protocol(d.Kind) == a.Protocol && !d.MayBeCache })
		return a.LedTo == "" && isKnown && d.IsFinal == isFinal && !slices.Contains(in.triedKinds, d.Kind)
	})
	if i < 0 || !in.mayChangeKind(attempts) {
		return isolate.Attempt{}, false
	}
	return attempts[i], true
}

// finalDestination returns the kind to try for a service whose events were not seen, and what suggests that kind. The
// result why is empty if there is none.
func (in *Init) finalDestination(attempts []isolate.Attempt, f *Findings) (kind brokers.Kind, why string) {
	if a, ok := in.refusedDestination(attempts, true); ok {
		return brokers.Kind(a.Protocol), describeAttempt(a)
	}
	if a, ok := in.untriedCache(attempts); ok {
		return brokers.Kind(a.Protocol), describeAttempt(a)
	}
	if a, ok := in.mockForEvents(attempts); ok {
		return brokers.Kind(a.Protocol), describeAttempt(a)
	}
	if isUntried := !slices.Contains(in.triedKinds, brokers.None) && in.mayChangeKind(attempts); isUntried && f.Handlers.AreKnown() && !manifest.HasOwnConsumer(in.Draft.Manifest) {
		return brokers.None, "The service sent no event anywhere, and changed rows for each order after its commit."
	}
	return "", ""
}

// tryFinalDestination changes the kind if the orders were committed and no event came. If nothing has polled, the
// processes that may be the relay come first.
func (in *Init) tryFinalDestination(f *Findings) (why string) {
	if !f.mayLackDestination() || in.hasRelayToTry(f) {
		return ""
	}
	if a, ok := in.mockForEvents(f.Attempts); ok {
		return in.useMockForEvents(a)
	}
	kind, why := in.finalDestination(f.Attempts, f)
	if kind == brokers.None && len(in.Draft.Manifest.Destinations) > 0 {
		return in.dropFurtherDestinations()
	}
	if why != "" {
		in.triedKinds = append(in.triedKinds, kind)
		in.setKind(kind, why)
	}
	return why
}

// noteFailedPublisher looks at the error with which a start has ended.
func (w *watcher) noteFailedPublisher(err error) {
	e, hasFailed := errors.AsType[*target.TargetError](err)
	if !hasFailed || w.orderCount == 0 || history.ProgramOf(e.Instance) != w.live.Publisher {
		return
	}
	if e.Stage != target.StageOrder && e.Stage != target.StageCommitted {
		w.found.hasPublisherFailedAtWork, w.found.refusedTLS = true, w.live.Instances.RefusedTLSByRole()[w.live.Publisher]
		w.found.hasRelayPublished = slices.ContainsFunc(w.traffic.published(), func(p publish) bool { return p.role == faults.Relay })
	}
}

func (in *Init) setKind(kind brokers.Kind, why string) {
	in.Draft.Manifest.Broker = manifest.Broker{Kind: string(kind), Topics: in.Draft.Manifest.Broker.Topics}
	in.Draft.Note(Broker.Key(), "%s", why)
	in.placeCaches()
}

func describeAttempt(a isolate.Attempt) string {
	return fmt.Sprintf("The service spoke to %s at %s:%d.", brokers.Of(string(a.Protocol)).DisplayName, a.Host, a.Port)
}
