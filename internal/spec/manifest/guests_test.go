package manifest

import "testing"

func TestAConsumerInAnotherProcess(t *testing.T) {
	const calls = "consumer: {in: app, effects: [call hook]}\ndestinations: {hook: {kind: http"
	wantProblems(t, map[string]string{
		"consumer: {in: app, ready: subscribed, ready-within: 60}": "",
		"consumers: {a: {in: app}, b: {start: [b]}}":               "",
		"consumers: {a: {in: app}, b: {in: app}}":                  "consumers.a runs there too",
		"consumer: {in: worker}":                                   "write app or relay",
		"consumer: {in: relay}":                                    "the relay has no process",
		"consumer: {in: app, start: [c]}":                          "has the process and the database of the app",
		"consumer: {in: app, replicas: 2}":                         "has the process and the database of the app",
		"consumer: {in: app, database: {schema: [stock.sql]}}":     "has the process and the database of the app",
		"consumer: {in: app}\nbroker: http":                        "needs a process of its own",
		calls + "}}":                                               "",
		calls + ", events: {place: [place]}}}":                     "cannot tell them from calls",
	})
}
