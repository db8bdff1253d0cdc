package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestASideServiceGetsFaultsOnlyBehindADestination(t *testing.T) {
	const mocked, rest = "{kind: http, answer: {service: pay}}", `
name: shop
services: {pay: {start: [./pay]}}
app: {start: [./app], place: {http: POST /orders, body: '{{.Order}}'}}
relay: app
committed: SELECT ref FROM orders
event: {order: key, id: key}
`
	for _, c := range []struct{ keys, want string }{
		{"destinations: {a: {kind: http}}", "without faults: [pay]"},
		{"destinations: {a: " + mocked + "}", "without faults: []"},
		{"broker: " + mocked, "without faults: []"},
		{"destinations: {a: {kind: http, answer: {service: pay}, events: {place: []}}}", "without faults: [destinations.a]"},
		{"destinations: {a: {kind: http, answer: {service: pax}}}", `destinations.a.answer.service: the manifest has no side service "pax"`},
		{"destinations: {a: {kind: smtp, answer: {service: pay}}}", "only an HTTP endpoint"},
		{"broker: {kind: http, answer: {service: pay, status: 201}}", "leave out status and body"},
		{"broker: " + mocked + "\ndestinations: {a: " + mocked + "}", "pay answers for broker already"},
	} {
		target, err := Parse("m.yaml", []byte(c.keys+rest), fstest.MapFS{}, nil)
		got := "without faults: [" + strings.Join(ServicesWithoutFaults(target.Manifest), " ") + "]"
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.keys, got, c.want)
		}
	}
}
