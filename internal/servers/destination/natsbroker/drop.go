package natsbroker

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// Drop deletes the stream with its consumers, and the streams that the target has created. A second call does nothing.
func (s *Stream) Drop(ctx context.Context) error {
	_, js, _ := s.broker.currentConnections()
	if js == nil {
		return fmt.Errorf("drop the stream %s: the stack is closed", s.name)
	}
	if err := deleteStream(ctx, js, s.name); err != nil {
		return err
	}
	s.cancelCleanup()
	if s.isDropped { // a stream that is new by now belongs to a later trial
		return nil
	}
	s.isDropped = true
	if s.broker.IsManaged() {
		return s.targetStreams.dropNewStreams(ctx, js)
	}
	return s.targetStreams.dropSeenStreams(ctx, js)
}

// Drop deletes a stream that a killed harness has left on an external server.
func Drop(ctx context.Context, stream server.Resource) error {
	conn, err := nats.Connect(stream.URL, nats.Name(server.ClientName))
	if err != nil {
		return fmt.Errorf("connect to %s to drop the stream %s: %w", server.RedactURL(stream.URL), stream.Name, err)
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return fmt.Errorf("drop the stream %s: %w", stream.Name, err)
	}
	return deleteStream(ctx, js, stream.Name)
}

func deleteStream(ctx context.Context, js jetstream.JetStream, name string) error {
	if err := js.DeleteStream(ctx, name); err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("drop the stream %s: %w", name, err)
	}
	return nil
}
