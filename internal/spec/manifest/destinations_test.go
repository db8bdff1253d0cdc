package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestDestinationsAreChecked(t *testing.T) {
	const rest = `
name: shop
app: {start: [./app, '{{.Destinations.a.URL}}'], place: {http: POST /orders, body: '{{.Order}}'}}
relay: app
committed: SELECT ref FROM orders
event: {order: key, id: key}
`
	for keys, want := range map[string]string{
		"{a: {kind: http, answer: {status: 202}}}":              "",
		"{b: {kind: http}}":                                     ".Destinations.b.URL",
		"{a: {topics: [x]}}":                                    "destinations.a.kind: the key is missing",
		"{a: {kind: none}}":                                     "needs a server",
		"{a: {kind: http, topics: [x]}}":                        "destinations.a.topics[0]",
		"{a: {kind: http, event: {order: key}}}":                "destinations.a.event.id: the key is missing",
		"{a: {kind: http, events: {pay: [x]}}}":                 `there is no operation "pay"`,
		"{a: {kind: http, events: {place: []}}}":                "",
		"{a: {kind: http}, my-b: {kind: http}}":                 "cannot stand in a template",
		"{a: {kind: http, address: 'h:80'}}":                    "only isolate",
		"{a: {kind: http, address: 'h:80'}}\nisolate: true":     "",
		"{a: {kind: http, address: 'http://h'}}\nisolate: true": "is no address",
		"{a: {kind: http}}\nbroker: none":                       "write the first of them there",
	} {
		_, err := Parse("m.yaml", []byte("destinations: "+keys+rest), fstest.MapFS{}, nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}
