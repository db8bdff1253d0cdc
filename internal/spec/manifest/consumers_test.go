package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

// wantProblems parses a manifest with each set of keys. An empty text means that the manifest is valid.
func wantProblems(t *testing.T, problemByKeys map[string]string) {
	t.Helper()
	const start = "name: t\napp: {start: [a], stdio: true}\nrelay: app\ncommitted: SELECT 1\nevent: {order: key, id: key}\n"
	for keys, want := range problemByKeys {
		_, err := Parse("m.yaml", []byte(start+keys), fstest.MapFS{"stock.sql": {}}, nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", keys, err, want)
		}
	}
}

func TestAConsumersDatabase(t *testing.T) {
	const consumer = "consumer: {start: [c], names: [a], applied: SELECT 3, "
	wantProblems(t, map[string]string{
		consumer + "database: {schema: [stock.sql]}}":                     "",
		consumer + "database: {schema: by consumer}}":                     "",
		consumer + "database: {schema: {run: [m, '{{.Postgres.URL}}']}}}": "",
		consumer + "database: {schema: [other.sql]}}":                     "m.yaml:6:75: consumer.database.schema[0]: there is no file other.sql",
		consumer + "database: {schema: {run: [m, '{{.Topic}}']}}}":        "consumer.database.schema.run[1]",
		consumer + "database: {schema: by app}}":                          "the app cannot reach this database",
		consumer + "database: {}}":                                        "consumer.database.schema: the key is missing",
		consumer + "database: stock}":                                     "{schema: by consumer}",
		"schema: by consumer":                                             "write this under consumer.database.schema",
		consumer + "ready: subscribed}":                                   "",
		consumer + "ready: subscribed}\nbroker: http":                     "subscribes to nothing",
		"services: {cache: {start: [s], ready: subscribed}}":              "only a consumer subscribes",
	})
}

func TestOnlyAConsumerGetsTheAppsAddress(t *testing.T) {
	const calls = "start: [c, '{{.App.URL}}'], env: {AT: '{{.App.Host}}:{{.App.Port}}'}"
	wantProblems(t, map[string]string{
		"consumer: {names: [a], applied: SELECT 3, " + calls + "}": "",
		"services: {stub: {" + calls + "}}":                        "services.stub.start[1]",
		"build: [[make, '{{.App.Addr}}']]":                         "a build runs before any server has an address",
	})
}

func TestSeveralConsumerPrograms(t *testing.T) {
	const billing, state = "billing: {start: [b], applied: SELECT 3}", "state: {expected: SELECT 1, actual: SELECT 2}"
	with := func(other string) string { return "consumers: {" + billing + ", " + other + "}" }
	wantProblems(t, map[string]string{
		with("stock: {start: [s, '{{.App.URL}}'], ready: subscribed, database: {schema: [stock.sql]}, " + state + "}"): "",
		with("stock: {start: [s], effects: [update stock]}"):                                                           "is no effect",
		with("stock: {applied: SELECT 3}"):                                                                             "consumers.stock.start: the key is missing",
		with("stock: {start: [s], state: {expected: SELECT 1}}"):                                                       "consumers.stock.state.actual",
		with("stock: {start: [s], names: [billing], applied: SELECT 3}"):                                               `consumers.billing has the name "billing" too`,
		with("a.b: {start: [s], applied: SELECT 3}"):                                                                   "use letters, digits, dashes and underscores",
		"consumers: {" + billing + "}\n" + state:                                                                       "under the consumer that keeps it",
		"consumers: {" + billing + "}\nconsumer: {start: [c]}":                                                         "the manifest has consumer too",
		"consumers: {" + billing + "}\nbroker: http":                                                                   "an HTTP endpoint has one receiver",
		"consumers: {" + billing + "}\nbroker: smtp":                                                                   "consumers: messages end at",
	})
}

func TestTheEventsOfAConsumer(t *testing.T) {
	const consumer = "consumer: {start: [c], names: [billing], applied: SELECT 3, events: "
	wantProblems(t, map[string]string{
		consumer + "{biling: [Paid]}}":  `did you mean "billing"?`,
		consumer + "{billing: [Paid]}}": "does not read an event's type",
	})
}
