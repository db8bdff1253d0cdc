package stack

import (
	"context"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// earlyStart is the start of a broker that nobody has asked for yet.
type earlyStart struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when the other fields are set
	broker broker.Broker
	err    error
}

// startBrokerEarly starts the broker of the options in the background.
func (s *Stack) startBrokerEarly(ctx context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	early := &earlyStart{cancel: cancel, done: make(chan struct{})}
	s.earlyStart = early
	go func() {
		defer close(early.done)
		early.broker, early.err = startBroker(ctx, s)
	}()
}

// awaitEarlyBroker sets the field Broker to the result of an early start, if there is one.
func (s *Stack) awaitEarlyBroker(ctx context.Context) error {
	early := s.earlyStart
	if early == nil {
		return nil
	}
	select {
	case <-early.done:
		s.endEarlyStart()
		return early.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// endEarlyStart cancels an early start. A broker that has started already becomes the field Broker.
func (s *Stack) endEarlyStart() {
	if early := s.earlyStart; early != nil {
		early.cancel()
		<-early.done
		s.Broker, s.earlyStart = early.broker, nil
	}
}
