package request

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestOnlyTheValuesOfAnOrderGetSamples(t *testing.T) {
	const body = `{"a":"{{.Order}}","b":{{.Number}},"c":{{json .Order}},"d":"{{.Saved.Order}} .Order"}`
	const want = `{"a":"sample2","b":900002,"c":{{json "sample2"}},"d":"{{.Saved.Order}} .Order"}`
	if got := WithSamples(manifest.Request{Body: body}, 2).Body; got != want {
		t.Errorf("got %s", got)
	}
}
