package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAConsumerMayMissATypeButNoPartOfOne(t *testing.T) {
	rules, err := manifest.CompileEvent(manifest.EventRules{Order: "body:$.id", ID: "body:$.id", Type: "body:$.type"})
	if err != nil {
		t.Fatal(err)
	}
	got := infer.Message{Body: []byte(`{"id":"a","type":"placed"}`)}
	for other, want := range map[string]bool{`{"id":"b","type":"placed"}`: true, `{"id":"b","type":"paid"}`: false} {
		if hasMissedSome(infer.Program{Deliveries: []infer.Delivery{{Message: got}}}, []infer.Message{got, {Body: []byte(other)}}, rules) != want {
			t.Errorf("without %s, want %v", other, want)
		}
	}
}
