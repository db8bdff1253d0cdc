package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheStateQueries(t *testing.T) {
	const start = "name: t\napp: {start: [a], stdio: true}\nrelay: app\ncommitted: SELECT 1\nevent: {order: key, id: key}\n"
	const consumer, state = "consumer: {start: [c]}\n", "state: {expected: SELECT 1, actual: SELECT 2}\n"
	for keys, want := range map[string]string{
		consumer + state: "",
		"consumer: {start: [c], names: [a], applied: SELECT 3}\n" + state: "",
		"consumer: {start: [c], names: [a]}\n" + state:                    "consumer.applied",
		consumer:                 "",
		state:                    "no role keeps this state",
		"broker: none\n" + state: "state cannot replace handlers",
		consumer + "state: {expected: SELECT 1}\n":                   "state.actual",
		consumer + "state: {expected: SELECT 1, actual: SELECT 1}\n": "always agree",
	} {
		_, err := Parse("m.yaml", []byte(start+keys), fstest.MapFS{}, nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", keys, err, want)
		}
	}
}
