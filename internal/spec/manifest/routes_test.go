package manifest

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestRequestsAndRoutesAreChecked(t *testing.T) {
	const start = "name: t\napp: {start: [a]}\nrelay: app\n"
	const sent = "requests: {send: [{http: POST /a}]}\n"
	const consumer, smtp = "\nconsumer: {start: [c]}", "\ndestinations: {smtp: {kind: smtp}}"
	route := func(keys string) string { return sent + "routes: {POST /a: {" + keys + "}}" }
	for keys, want := range map[string]string{
		sent:                                "",
		"requests: {run: [e], port: 65535}": "",
		"requests: {run: [e], port: 65536}": "requests.port",
		"requests: {run: [e]}":              "requests.port",
		"requests: {run: [e], file: r}":     "exactly one",
		"requests: {}":                      "exactly one",
		"requests: {file: r, port: 1}":      "",
		"requests: {file: r, dir: d}":       "belongs to run",
		sent + "broker: none":               "",
		sent + "committed: SELECT 1":        "has only routes",
		route("decides: [insert orders]"):   "",
		route("owes: [a, job insert b]"):    "are two routes",
		route("owes: [job insert b, a -> consumers.in-app insert c]"): "are two routes",
		route("owes: [a, a -> consumers.in-app insert c]"):            "",
		route("decides: [orders]"):                                    "is no change",
		route("owes: []"):                                             "",
		route("owes: [' ']"):                                          "names no message",
		route("owes: [mail to smtp]") + smtp:                          "",
		route("owes: [mail to smtp]"):                                 "no destination",
		route("owes: [a -> consumer insert b]") + consumer:            "",
		route("owes: [a -> consumer insert b]"):                       "no consumer",
		route("owes: [a -> consumer write b]") + consumer:             "is no effect",
		route("owes: [a -> consumer call smtp]") + consumer + smtp:    "",
		route("owes: [a -> consumer call smtp]") + consumer:           "no destination",
	} {
		_, err := Parse("m.yaml", []byte(start+keys), fstest.MapFS{"r": {}}, nil)
		if (err == nil) != (want == "") || !strings.Contains(errorText(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
	wantProblems(t, map[string]string{sent: "takes no requests", "routes: {POST /a: {owes: [a]}}": "nothing sends"})
}

func FuzzParseOwed(f *testing.F) {
	for _, line := range []string{"", "mail to smtp", "a -> ", "a -> consumer insert b x2", "a -> consumer set b.c = d", "a -> consumer call b /c"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		owed, err := ParseOwed(line)
		if err != nil {
			return
		}
		if again, err := ParseOwed(owed.String()); err != nil || again.String() != owed.String() {
			t.Errorf("%q is written as %q, which is read as %q: %v", line, owed, again, err)
		}
	})
}
