package natsbroker

import (
	"fmt"
	"slices"
	"testing"
	"time"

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
	s.ObserveDeclaration(createThroughCodec(t, external, "NEW"))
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

// createThroughCodec returns what a proxy learns from the server's own reply.
func createThroughCodec(t *testing.T, n *NATS, name string) frame.Destination {
	t.Helper()
	codec, subject, body := n.Codec()(), "$JS.API.STREAM.CREATE."+name, `{"name":"`+name+`","storage":"memory"}`
	if _, err := codec.Read(frame.FromClient, fmt.Appendf(nil, "PUB %s _INBOX.1 %d\r\n%s\r\n", subject, len(body), body)); err != nil {
		t.Fatal(err)
	}
	conn, _, _ := n.currentConnections()
	reply, err := conn.Request(subject, []byte(body), time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	events, err := codec.Read(frame.FromServer, fmt.Appendf(nil, "MSG _INBOX.1 1 %d\r\n%s\r\n", len(reply.Data), reply.Data))
	if err != nil || len(events) != 1 || len(events[0].Destinations) != 1 {
		t.Fatalf("the reply gives %+v, %v", events, err)
	}
	return events[0].Destinations[0]
}
