package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestServicesAndSetupAreChecked(t *testing.T) {
	const rest = `
name: shop
app: {start: [./app], place: {http: POST /orders, body: '{{.Order}} USE'}}
relay: app
committed: SELECT ref FROM orders
event: {order: key, id: key}
`
	for _, c := range []struct{ keys, use, want string }{
		{"services: {redis: {start: [r, '{{.Port}}', '{{.Files}}']}}", "{{.Services.redis.Addr}}", ""},
		{"services: {redis: {image: redis, replaces: [6379]}}", "{{.Services.cache.Addr}}", ".Services.redis.Addr"},
		{"services: {redis: {image: redis}}", "", "services.redis.port: the key is missing"},
		{"services: {my-redis: {start: [r]}}", "", "cannot be named in a template"},
		{"services: {a: {start: [r], port: 1}}", "", "replaces: [1]"},
		{"services: {a: {start: [r], replicas: 2}}", "", "this key is for roles"},
		{"services: {a: {start: [r, '{{.Postgres.URL}}']}}", "", "known: .Port, .Files"},
		{"services: {a: {start: [r], replaces: [1]}, b: {start: [r], replaces: [1]}}", "", "already leads to the service a"},
		{"services: {a: {start: ['{{.Services.b.Port}}x']}, b: {start: ['{{.Services.a.Port}}x']}}", "", "neither can start first"},
		{"setup: [{sql: SELECT 1 a, save: {a: 'body:$.a'}}, {http: 'GET /{{.Saved.a}}'}, {run: [./seed]}]", "{{.Saved.a}}", ""},
		{"setup: [{http: 'GET /{{.Saved.a}}'}, {sql: SELECT 1 a, save: {a: 'body:$.a'}}]", "", "setup[0].http"},
		{"setup: [{sql: '{{.Order}}'}]", "", "setup[0].sql"},
		{"setup: [{sql: SELECT 1, http: GET /}]", "", "two steps"},
		{"isolate: true\nsetup: [{http: GET /, role: app, port: 81}]", "", ""},
		{"setup: [{http: GET /, port: 81}]", "", "can have a fixed port"},
		{"setup: [{http: GET /, role: consumer}]", "", "starts no role"},
		{"setup: [{sql: SELECT 1, role: app}]", "", "leave out role and port"},
		{"services: {a: {start: [r]}}\nsetup: [{http: GET /, role: services.a}]", "", ""},
		{"setup: [{http: GET /, role: services.a}]", "", "no side service"},
		{"setup: [{body: x}]", "", "the step does nothing"},
		{"setup: [{http: GET /, once: customer}]", "", "runs once in each trial"},
		{"schema: {files: [a.sql], by-app: true}", "", ""},
		{"schema: {run: [./migrate], by-app: true}", "", "keep one of them"},
	} {
		_, err := Parse("m.yaml", []byte(c.keys+strings.Replace(rest, "USE", c.use, 1)), fstest.MapFS{"a.sql": {}}, nil)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.keys, err, c.want)
		}
	}
}
