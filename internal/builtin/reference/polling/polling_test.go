package polling

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestTarget(t *testing.T) {
	target := Target()
	if err := target.Validate(); err != nil {
		t.Error(err)
	}
	if len(target.SchemaSQL) != 1 || target.SchemaSQL[0] == "" {
		t.Errorf("the schema is %q", target.SchemaSQL)
	}
	reader, err := manifest.CompileEvent(target.Event)
	if err != nil {
		t.Fatal(err)
	}
	got := reader.Events(manifest.Message{Topic: "t1.orders", Header: map[string][]string{"Event-Id": {"e1"}}, Body: []byte(`{"order":"o1","customer":"c1"}`)})
	if want := (manifest.EventFields{Order: "o1", ID: "e1", Event: true}); len(got) != 1 || got[0].EventFields != want || got[0].Err != nil {
		t.Errorf("the manifest reads its event as %+v", got)
	}
}
