package main

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

func TestTheNextAttemptShowsNoSecret(t *testing.T) {
	for _, word := range []string{"DB_PASSWORD=hunter2", "postgres://ann:hunter2@db/shop", `curl -d '{"password": "hunter2"}'`, "curl -u ann:hunter2", "curl -H 'Authorization: Bearer hunter2'"} {
		if got, want := (&initCommand{givenWords: []string{word}}).nextAttempt(), report.ShellCommand("init", "--force", strings.Replace(word, "hunter2", "SECRET", 1)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := (&initCommand{givenWords: []string{`curl localhost:80 -H "Authorization: Bearer $TOKEN" -d '{"mail":"a@b.example"}'`}}).nextAttempt(); strings.Contains(got, "SECRET") {
		t.Errorf("got %s", got)
	}
}
