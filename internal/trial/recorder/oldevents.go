package recorder

import (
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// oldEventsIn returns the events of a message that [Recorder.IsOldRetry]. The history leaves them out.
func (r *Recorder) oldEventsIn(o wire.Observation) []manifest.EventReading {
	if r.IsOldRetry == nil || o.Event.Message == nil {
		return nil
	}
	if m := r.eventReader.Decode(MessageOf(o.Event.Message)); r.IsOldRetry(m) {
		return r.eventReader.Events(m)
	}
	return nil
}

// OldEventsOf returns the events of a dump's orders that a message has carried.
func (r *Recorder) OldEventsOf(w *history.Wire) []manifest.EventReading {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.oldEventsByWire[w]
}
