package watch

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// This file notes what may explain a publisher that has failed, or has sent nothing.

// notePublisher looks at the error with which a start has ended, which may be nil.
func (w *Watcher) notePublisher(ctx context.Context, err error) {
	f, sent := w.Found, w.Live.Sent()
	e, hasFailed := errors.AsType[*target.TargetError](err)
	isAtWork := hasFailed && w.hasStarted && e.Stage != target.StageOrder
	f.HasPublisherFailedAtWork = isAtWork && history.ProgramOf(e.Instance) == w.Live.Publisher
	if f.HasPublisherFailedAtWork || err == nil && len(sent) == 0 {
		f.RefusedTLS = w.Live.Instances.RefusedTLSByRole()[w.Live.Publisher]
	}
	if err == nil && len(sent) == 0 && w.Uses().MayMissUnnamedTopic(w.Live.Publisher) {
		f.LikelyTopics = w.likelyTopics(ctx)
	}
}

// likelyTopics returns the topics in the publisher's rows, or else those in its settings.
func (w *Watcher) likelyTopics(ctx context.Context) (topics []string) {
	changes, _ := w.ChangesSince(ctx, 0) // the settings may still tell
	for _, c := range changes {
		for _, column := range c.Row {
			if strings.Contains(strings.ToLower(column.Name), "topic") && column.Value != "" {
				topics = append(topics, column.Value)
			}
		}
	}
	if len(topics) == 0 {
		topics = w.ConfiguredTopics
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(topics))), func(topic string) bool {
		return brokers.Of(w.Target.Broker.Kind).CheckTopic(topic) != nil || slices.Contains(w.Target.Broker.Topics, topic)
	})
}

// hasRelayFinished reports whether the relay's process has exited with status 0.
func hasRelayFinished(h []history.Event) bool {
	success := history.Process{Instance: faults.Relay.Instance(0).String(), What: history.ProcessExited, Status: proc.State{Exited: true}.String()}
	return slices.ContainsFunc(h, func(e history.Event) bool { return e.Process != nil && *e.Process == success })
}
