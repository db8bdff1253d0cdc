package service_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
)

func TestTheManifestRefersToTheSettingsAndHasNoneOfTheirValues(t *testing.T) {
	const api = "services:\n  api: {build: ., command: api, env_file: .env, environment: {MODE: base, EMPTY: '', PATH: /opt}}\n"
	for want, files := range map[string]map[string]string{
		"map[EMPTY: MODE:MadeUp1 SORT_KEY:MadeUp2]": {
			"compose.yaml": api, "compose.override.yaml": "services: {api: {environment: {MODE: MadeUp1}}}", ".env": "SORT_KEY=MadeUp2", ".env.example": "OLD=1",
		},
		"map[MODE:base OLD:MadeUp]":            {"compose.yaml": api, ".env.example": "OLD=MadeUp"},
		"map[A:MadeUp2 PEM:BEGIN\nMadeUp==\n]": {"Procfile": "web: ./api", ".env": "PEM=\"BEGIN\nMadeUp==\n\"\nA=MadeUp1", ".env.local": "A=MadeUp2"},
		"map[CACHE:redis://cache]":             {"Procfile": "web: ./api", ".env": "CACHE=redis://:MadeUp@cache"},
		"map[NAMED_IN_LOG:MadeUp]":             {"Procfile": "web: ./api", "config/dev.env": "NAMED_IN_LOG=MadeUp\nOTHER=1"},
		"there is no file .env":                {"compose.yaml": api},
		".env: line 3 is not a valid":          {"Procfile": "web: ./api", ".env": "A='1\n2'\nB=\"MadeUp\nC=3\n"},
	} {
		in := servicetest.In(t, files)
		in.Propose()
		in.Prepare(true)
		in.AddVariablesThatLogNames("KeyError: NAMED_IN_LOG", false)
		target, err := in.Target()
		if got := fmt.Sprint(target.App.Env, err); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if text := fmt.Sprint(string(in.Draft.Render("")), err); strings.Contains(text, "MadeUp") || strings.Contains(text, "redis:") {
			t.Errorf("a value was copied:\n%s", text)
		}
	}
}

func TestAServiceOfAnotherProfileIsNotStarted(t *testing.T) {
	for profiles, want := range map[string]int{"": 0, "COMPOSE_PROFILES=batch": 1} {
		in := servicetest.In(t, map[string]string{".env": profiles, "compose.yaml": "services: {api: {build: ., command: a}, relay: {build: ., command: b, profiles: [batch]}}"})
		if in.Propose(); len(in.Draft.Manifest.Relay.Start) != want {
			t.Errorf("with %q the relay is %v", profiles, in.Draft.Manifest.Relay.Start)
		}
	}
}

func TestAGivenFileOfVariablesReplacesDotenv(t *testing.T) {
	for _, c := range []struct{ start, files, want string }{
		{"./mine", "", "map[MODE:dotenv OLD:1]"},
		{"./mine", "./config/a.vars", "map[A:1 MODE:a]"},
		{"./mine", "config/a.vars b.vars", "map[A:1 MODE:b]"},
		{"./mine", "b.vars config/a.vars", "map[A:1 MODE:a]"},
		{"./api", "", "map[MODE:dotenv OLD:1]"},
		{"./api", "b.vars", "map[MODE:b]"},
	} {
		in := servicetest.In(t, map[string]string{"Procfile": "web: ./api", ".env": "MODE=dotenv\nOLD=1", "config/a.vars": "MODE=a\nA=1", "b.vars": "MODE=b"})
		err := in.Set(service.Start, c.start)
		for file := range strings.FieldsSeq(c.files) {
			err = errors.Join(err, in.Set(service.EnvFile, file))
		}
		if in.Prepare(true); err != nil {
			t.Fatal(err)
		}
		in.AddExampleVariables() // as after a failed start
		if target, err := in.Target(); err != nil || fmt.Sprint(target.App.Env) != c.want {
			t.Errorf("%s with %q gets %v (%v), want %s", c.start, c.files, target.App.Env, err, c.want)
		}
	}
}
