package diagnosis

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestTheFormatIsSuggestedByTheFirstBytes(t *testing.T) {
	const header = "\x00\x00\x00\x00\x07"
	for _, c := range []struct {
		format     targets.Format
		body, want string
	}{
		{targets.Format{}, "\x1f\x8b\x08\x00", "add gzip: true"},
		{targets.Format{}, header + `{"a":1}`, "add registry: true"},
		{targets.Format{Gzip: true}, header + "\x04o1", "add registry: true to event.format, and the schema"},
		{targets.Format{Avro: "a.avsc"}, header + "\x04o1", "add registry: true"},
		{targets.Format{Avro: "a.avsc", Registry: true}, "\x04o1", "must describe what the publisher writes"},
		{targets.Format{}, "\n\x02o1", "the body is binary"},
		{targets.Format{}, "H4sIAAAAAAAAAwMAAAAAAAAA", "add base64: true"},
		{targets.Format{}, "order=o1&id=7", "event.format: form"},
		{targets.Format{}, `{"order":"` + strings.Repeat("ë", 300), ""},
		{targets.Format{}, "0e5c7d1a8f0b4b1e9c556f2a1d3b7e90", ""},
		{targets.Format{}, "o1", ""},
	} {
		if got := SuggestFormat(c.format, []byte(c.body)); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v, %.20q: got %q, want %q", c.format, c.body, got, c.want)
		}
	}
}
