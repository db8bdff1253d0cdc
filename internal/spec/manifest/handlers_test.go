package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

const (
	handlersKey   = "handlers: {names: [email], applied: SELECT 1}\n"
	withoutBroker = "name: jobs\nbroker: none\napp: {sql: [SELECT 1]}\nrelay: {start: [./worker]}\ncommitted: SELECT 1\n" + handlersKey
)

func TestAManifestWithoutABroker(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"broker: none", "broker: {kind: none}", ""},
		{"committed:", "claims: [survives-silent-connections]\ncommitted:", ""},
		{"broker: none", "broker: nome", `did you mean "none"?`},
		{"broker: none", "broker: kafka", "handlers: only a target without a broker has handlers"},
		{"broker: none", "broker: {kind: none, topics: [orders]}", "there are no topics without a broker"},
		{"[email]", "[]", "handlers.names: the key is missing"},
		{"[email]", "[email, email]", `"email" is listed twice`},
		{", applied: SELECT 1", "", "handlers.applied: the key is missing"},
		{"committed:", "event: {order: key}\ncommitted:", "event: there is no message to read"},
		{"committed:", "consumer: {start: [./c], names: [c], applied: SELECT 1}\ncommitted:", "consumer: there is no consumer without a broker"},
		{"committed:", "claims: [per-customer-order]\ncommitted:", "per-customer-order is judged by the messages to a broker"},
		{"[./worker]", "[./worker, '{{.Broker.URL}}']", "relay: a template names the broker"},
	} {
		_, err := Parse("m.yaml", []byte(strings.Replace(withoutBroker, c.old, c.new, 1)), fstest.MapFS{}, nil)
		if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n")) {
			t.Errorf("with %q: got %v, want %q and no other problem", c.new, err, c.want)
		}
	}
}
