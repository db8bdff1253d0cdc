// Package nobroker stands in for the broker of a target that has none. It starts no server, and its log is always empty.
package nobroker

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Broker is a [broker.Broker] without a server and without an address.
type Broker struct{ broker.Base }

// Start never fails.
func Start(_ context.Context, o server.Options) (*Broker, error) {
	b := &Broker{broker.NewBase(brokers.None, o)}
	b.ServerVersion = ""
	return b, nil
}

// Codec returns nil, because no proxy leads here.
func (*Broker) Codec() func() frame.Conversation { return nil }

// URL returns "".
func (*Broker) URL() string { return "" }

// NewStream implements [broker.Broker].
func (*Broker) NewStream(context.Context, broker.Layout) (broker.Stream, error) {
	return emptyStream{}, nil
}

// UnproxiedConnections returns none.
func (*Broker) UnproxiedConnections(context.Context, []uint64) ([]string, error) { return nil, nil }

// Close implements [broker.Broker].
func (*Broker) Close() error { return nil }

type emptyStream struct{}

func (emptyStream) Name() string                                         { return "" }
func (emptyStream) Topics() []string                                     { return nil }
func (emptyStream) Topic() string                                        { return "" }
func (emptyStream) Address(string) broker.Address                        { return broker.Address{} }
func (emptyStream) Log(context.Context, uint64) (broker.Log, error)      { return broker.Log{}, nil }
func (emptyStream) Consumers(context.Context) ([]broker.Consumer, error) { return nil, nil }
func (emptyStream) ForceRedelivery(context.Context, time.Duration) error { return nil }
func (emptyStream) RemoveMembers(context.Context, []broker.Member) error { return nil }
func (emptyStream) Drop(context.Context) error                           { return nil }
