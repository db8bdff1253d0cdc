package server

import (
	"strings"
	"testing"
)

func TestRedactURL(t *testing.T) {
	for in, want := range map[string]string{
		"postgres://u:hunter2@h:1/d?sslmode=disable":  "postgres://u:xxxxx@h:1/d?sslmode=disable",
		"postgres://u@h/d?password=hunter2":           "postgres://u@h/d?password=xxxxx",
		"postgres://u:hunter2@h:port/":                "postgres://...",
		"nats://hunter2@h:4222":                       "nats://xxxxx@h:4222",
		"nats://h:4222":                               "nats://h:4222",
		"amqp://u:p1@h?management=http://u:hunter2@h": "amqp://u:xxxxx@h?management=http%3A%2F%2Fu%3Axxxxx%40h",
	} {
		if got := RedactURL(in); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTheLastLinesOfAStackTraceAreItsCause(t *testing.T) {
	const cause = "Caused by: java.net.BindException: Address already in use"
	if got := LastLines(cause + strings.Repeat("\n\tat sun.nio.ch.Net.bind(Net.java:555)", 7) + "\n\t... 18 more\n"); got != cause {
		t.Errorf("got %q", got)
	}
}

func TestTheLastLinesOfMavenAreItsCauseAndNotItsAdvice(t *testing.T) {
	const cause = "[ERROR] No plugin found for prefix 'dependency' in the current project -> [Help 1]"
	output := cause + `
[ERROR] 
[ERROR] To see the full stack trace of the errors, re-run Maven with the -e switch.
[ERROR] Re-run Maven using the -X switch to enable full debug logging.
[ERROR] 
[ERROR] For more information about the errors and possible solutions, please read the following articles:
[ERROR] [Help 1] NoPluginFoundForPrefixException
` + "\x1b[0m\x1b[0m\n"
	if got := LastLines(output); got != cause {
		t.Errorf("got %q", got)
	}
}
