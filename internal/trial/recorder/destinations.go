package recorder

import (
	"cmp"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Destination is what the recorder knows about one destination.
type Destination struct {
	// IsFromSetup reports whether the setup steps have caused a message, which then carries no event of the trial. The
	// function may be nil. Set it before the first [Recorder.Observe].
	IsFromSetup func(manifest.Message) bool

	eventReader         *manifest.EventReader
	publishResults      publishResults
	declarationObserver broker.DeclarationObserver // nil unless the stream has to know of declarations
	keyValueStore       broker.KeyValueStore       // nil unless the broker has one
}

// AddDestination adds a destination after the first. Call it before the first [Recorder.Observe].
func (r *Recorder) AddDestination(s faults.Server, reader *manifest.EventReader, stream broker.Stream) {
	d := &Destination{eventReader: reader, publishResults: newPublishResults(stream)}
	d.declarationObserver, _ = stream.(broker.DeclarationObserver)
	d.keyValueStore, _ = stream.(broker.KeyValueStore)
	r.further[s] = d
}

// At returns the further destination with this server, or else the first.
func (r *Recorder) At(s faults.Server) *Destination { return cmp.Or(r.further[s], &r.Destination) }
