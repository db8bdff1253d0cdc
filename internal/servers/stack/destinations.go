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
	started, err := s.startOnce(name+" "+string(kind), func() (broker.Broker, error) { return s.startLocalBroker(ctx, brokers.Of(kind), nil) })
	if err != nil {
		return nil, fmt.Errorf("start the destination %s: %w", name, err)
	}
	return started, nil
}

// StartNextBroker starts a broker beside the present one, whose trial may go on. [Stack.UseBroker] takes it for that kind.
func (s *Stack) StartNextBroker(ctx context.Context, kind brokers.Kind) (broker.Broker, error) {
	if !isAuto(s.options.BrokerSource) {
		return nil, errors.New("an option has chosen the broker")
	}
	return s.startOnce(string(kind), func() (broker.Broker, error) { return s.startLocalBroker(ctx, brokers.Of(kind), s.options.BrokerPool) })
}

// StartBrokerForTests starts a server that no trial uses. The caller closes it. It must not be called during another start.
func (s *Stack) StartBrokerForTests(ctx context.Context, kind brokers.Kind) (broker.Broker, error) {
	return s.startLocalBroker(ctx, brokers.Of(kind), nil)
}

// takeNextBroker returns nil unless [Stack.StartNextBroker] has started that kind.
func (s *Stack) takeNextBroker(kind string) broker.Broker {
	if s.images.hasChanged(kind) {
		return nil
	}
	s.destinationsMu.Lock()
	defer s.destinationsMu.Unlock()
	next := s.destinations[kind]
	if delete(s.destinations, kind); next != nil {
		s.brokerImage = ""
	}
	return next
}

// startOnce must not be called twice at a time.
func (s *Stack) startOnce(key string, start func() (broker.Broker, error)) (broker.Broker, error) {
	if running := s.runningDestinations()[key]; running != nil {
		return running, nil
	}
	started, err := start()
	if err != nil {
		return nil, err
	}
	s.destinationsMu.Lock()
	defer s.destinationsMu.Unlock()
	if s.destinations == nil {
		s.destinations = map[string]broker.Broker{}
	}
	s.destinations[key] = started
	return started, nil
}

func (s *Stack) runningDestinations() map[string]broker.Broker {
	s.destinationsMu.Lock()
	defer s.destinationsMu.Unlock()
	return maps.Clone(s.destinations)
}

// AllDestinations returns the broker, and then each further destination.
func (s *Stack) AllDestinations() []broker.Broker {
	all, running := []broker.Broker{s.Broker}, s.runningDestinations()
	for _, key := range slices.Sorted(maps.Keys(running)) {
		all = append(all, running[key])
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
	for _, d := range s.runningDestinations() {
		err = errors.Join(err, do(d))
	}
	return err
}
