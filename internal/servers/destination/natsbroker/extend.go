package natsbroker

import (
	"context"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

// Extend implements [broker.Extender]. A stream with a generated name stays empty beside one that the layout names.
func (s *Stream) Extend(ctx context.Context, l broker.Layout) (broker.Stream, error) {
	if !s.broker.IsManaged() || s.isCreatedByTarget {
		return nil, errors.New("only a stream that the harness has created on its own server can change")
	}
	_, js, _ := s.broker.currentConnections()
	next := &Stream{name: s.name, subjects: l.Topics, broker: s.broker, cancelCleanup: s.cancelCleanup}
	next.targetStreams.earlierNames = s.targetStreams.earlierNames
	if name := l.TargetStreamName; name != "" {
		next.name, next.isCreatedByTarget = name, true
		return next, nil
	}
	present, err := js.Stream(ctx, s.name)
	if err != nil {
		return nil, fmt.Errorf("read the stream %s: %w", s.name, err)
	}
	config := present.CachedInfo().Config
	if len(l.Topics) == 0 {
		next.subjects = s.subjects
	}
	if config.Subjects = next.subjects; l.ExistingStreamName == "" || l.ExistingStreamName == s.name {
		_, err = js.UpdateStream(ctx, config)
	} else {
		named := config
		next.name, named.Name, config.Subjects = l.ExistingStreamName, l.ExistingStreamName, []string{s.name + ".unused"}
		if _, err = js.UpdateStream(ctx, config); err == nil { // two streams cannot share a subject
			_, err = js.CreateStream(ctx, named)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("change the stream %s: %w", s.name, err)
	}
	return next, nil
}
