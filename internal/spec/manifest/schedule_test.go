package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheKeysOfAScheduledRelay(t *testing.T) {
	const rest = `name: shop
schema: by app
app: {start: [./shop], place: {http: 'POST /{{.Order}}'}}
committed: SELECT ref FROM orders
event: {order: 'body:$.order', id: 'body:$.id'}
relay: `
	for relay, want := range map[string]string{
		"{every: 5m, start: [./send]}":                             "",
		"{every: 5m, request: {http: GET /cron}}":                  "",
		"{every: 5m, start: [./send]}\ndrain: {seconds: 300}":      "",
		"{every: 5m, start: [./send]}\ndrain: {seconds: 5}":        "write seconds: 300 or more",
		"{request: {http: GET /cron}}":                             "how often your scheduler",
		"{every: 0s, start: [./send]}":                             "out of range",
		"{every: 48h, start: [./send]}":                            "out of range",
		"{every: '* * * * *', start: [./send]}":                    "relay.every",
		"{every: 5m}":                                              "relay.start",
		"{every: 5m, start: [./send], ready: port}":                "never ready",
		"{every: 5m, image: send}":                                 "cannot schedule a container",
		"{every: 5m, start: [./send], request: {http: GET /cron}}": "leave out start",
		"{every: 5m, env: {A: b}, request: {http: GET /cron}}":     "write app.env",
		"{every: 5m, request: {http: /cron}}":                      "has no method",
		"{every: 5m, request: {http: GET /cron, id: 'body:$.id'}}": "belongs to no order",
	} {
		target, err := Parse("outbox.yaml", []byte(rest+relay), fstest.MapFS{}, nil)
		switch {
		case (err == nil) != (want == ""), err != nil && !strings.Contains(err.Error(), want):
			t.Errorf("%s: got the error %v, want %q", relay, err, want)
		case target.Relay.InApp != (target.Relay.Request != nil):
			t.Errorf("%s: InApp is %v", relay, target.Relay.InApp)
		}
	}
}
