package natsbroker

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// TakeInventory implements [broker.Inventoried]. The log itself shows the loss of single messages.
func (s *Stream) TakeInventory(ctx context.Context) (server.LossFinder, error) {
	before, err := s.currentConfig(ctx)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (loss.Report, error) {
		if after, err := s.currentConfig(ctx); err != nil || before == nil || after != nil {
			return loss.Report{}, err
		}
		return loss.Report{Losses: []loss.Loss{{Kind: loss.Stream, Name: s.name, IsBySetting: before.Storage == jetstream.MemoryStorage}}}, nil
	}, nil
}

// currentConfig returns nil if the stream does not exist.
func (s *Stream) currentConfig(ctx context.Context) (*jetstream.StreamConfig, error) {
	_, js, _ := s.broker.currentConnections()
	stream, err := js.Stream(ctx, s.name)
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read the settings of the stream %s: %w", s.name, err)
	}
	return &stream.CachedInfo().Config, nil
}
