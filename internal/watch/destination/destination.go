// Package destination finds the manifest's key broker by watching what a service asks of the broker.
package destination

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/brokerkey"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// Seen holds what a service has asked of the broker. The zero value is ready, and safe for concurrent use.
type Seen struct{ collector brokerkey.Collector }

// Observe notes an observation of any link and of any kind.
func (s *Seen) Observe(o wire.Observation) { s.collector.Observe(o) }

// Broker returns the key with which the service's events are stored and reach the built-in consumer, given what the
// service did under the current key. If nothing has to change, next equals current and why is empty.
func (s *Seen) Broker(current manifest.Broker) (next manifest.Broker, why []string) {
	p := s.collector.Uses().Fit(current)
	for _, r := range p.Reasons {
		why = append(why, r.What)
	}
	return p.Broker, why
}

// NeedsRestart reports whether the broker has refused the service something that the next key provides. Otherwise
// the service works under the current key, although the trial may not store its events.
func (s *Seen) NeedsRestart(current manifest.Broker) bool {
	return slices.ContainsFunc(s.collector.Uses().Fit(current).Reasons, func(r brokerkey.Reason) bool { return r.IsRefusal })
}
