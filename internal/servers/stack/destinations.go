package stack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// UseDestination returns the server of a further destination, and starts it unless it runs already. It always runs on this machine
// and for this job alone, whatever the options say about the broker.
func (s *Stack) UseDestination(ctx context.Context, name string, kind brokers.Kind) (broker.Broker, error) {
	key := name + " " + string(kind)
	if running := s.destinations[key]; running != nil {
		return running, nil
	}
	started, err := s.startLocalBroker(ctx, brokers.Of(kind), nil)
	if err != nil {
		return nil, fmt.Errorf("start the destination %s: %w", name, err)
	}
	if s.destinations == nil {
		s.destinations = map[string]broker.Broker{}
	}
	s.destinations[key] = started
	return started, nil
}

// AllDestinations returns the broker, and then each further destination.
func (s *Stack) AllDestinations() []broker.Broker {
	all := []broker.Broker{s.Broker}
	for _, key := range slices.Sorted(maps.Keys(s.destinations)) {
		all = append(all, s.destinations[key])
	}
	return all
}

// DestinationPIDs returns the result of LocalPID for each of [Stack.AllDestinations].
func (s *Stack) DestinationPIDs() (pids []int) {
	for _, d := range s.AllDestinations() {
		pids = append(pids, d.LocalPID())
	}
	return pids
}

func (s *Stack) forEachDestination(do func(broker.Broker) error) (err error) {
	for _, d := range s.destinations {
		err = errors.Join(err, do(d))
	}
	return err
}
