package natsbroker

import (
	"slices"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

func testTargetStreams(t *testing.T, managed *NATS) {
	_, js, _ := managed.currentConnections()
	create := func(name string) frame.Destination {
		stream, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: name, Storage: jetstream.MemoryStorage})
		if err != nil {
			t.Fatal(err)
		}
		return frame.Destination{Kind: frame.Stream, Name: name, Use: frame.Declared, CreatedAt: stream.CachedInfo().Created}
	}
	expectAfterDrop := func(s *Stream, want ...string) {
		t.Helper()
		if err := s.Drop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got, err := listStreams(t.Context(), js); err != nil || !slices.Equal(got, want) {
			t.Errorf("the streams are %v, want %v: %v", got, want, err)
		}
	}
	o := options(t)
	o.ExternalURL, o.RunID = managed.URL(), "external"
	external, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = external.Close() })

	whole := freshStream(t, managed)
	earlier := create("EARLIER")
	s := freshStream(t, managed)
	create("NEW")
	expectAfterDrop(s, "EARLIER", whole.name)

	s = freshStream(t, external)
	s.ObserveDeclaration(earlier)
	s.ObserveDeclaration(create("NEW"))
	create("OTHERS")
	s.ObserveDeclaration(frame.Destination{Kind: frame.Stream, Name: "OTHERS", Use: frame.Declared})
	s.ObserveDeclaration(create("REPLACED"))
	if err := js.DeleteStream(t.Context(), "REPLACED"); err != nil {
		t.Fatal(err)
	}
	create("REPLACED")
	expectAfterDrop(s, "EARLIER", "OTHERS", "REPLACED", whole.name)
	expectAfterDrop(whole)
}
