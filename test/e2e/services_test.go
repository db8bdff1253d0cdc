package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// withRedis returns a target whose relay sends the command to a side service for each row.
func withRedis(t *testing.T, command string) targets.Target {
	t.Helper()
	target := cloneTarget(variation(t, "relay-locks-in-redis"))
	start := []string{"redis-server", "--bind", "127.0.0.1", "--port", "{{.Port}}", "--dir", "{{.Files}}"}
	target.Services = map[string]targets.Service{"redis": {Process: targets.Process{Start: start}}}
	target.Relay.Env = map[string]string{redisAddrVariable: "{{.Services.redis.Addr}}", redisCommandVariable: command}
	return target
}

func killBeforeFirstPublish() string {
	return withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill"))
}

// The lock on row 1 never ends, so the second trial passes only with a fresh Redis.
func TestEachTrialHasAFreshRedis(t *testing.T) {
	r := prepareRun(t, borrowSession(t), withRedis(t, "SET row:%d 1 NX"))
	for range 2 {
		v, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
		wantViolated(t, v, err)
	}
	if names := r.Result().Services; !slices.Equal(names, []string{"redis"}) {
		t.Errorf("the result names the services %v", names)
	}
}

func TestALockInRedis(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ command, want string }{
		"it expires":    {"SET row:%d 1 NX EX 600", "no-stall: late"},
		"it never ends": {"SET row:%d 1 NX", "no-lost-event: lost"},
	} {
		if leftToWhole(name) {
			continue // package outlook has these cases in virtual time
		}
		t.Run(name, func(t *testing.T) {
			v := runTrials(t, borrowSession(t), withRedis(t, c.command), parseScenario(t, killBeforeFirstPublish()), 1)[0]
			if got := outcomesOf(v); !slices.Equal(got, []string{c.want}) {
				t.Errorf("got %v, want %s: %s", got, c.want, judgementText(v))
			}
		})
	}
}

func TestAServiceThatDiesGivesNoVerdict(t *testing.T) {
	r := prepareRun(t, borrowSession(t), withRedis(t, "SHUTDOWN NOSAVE\r\nGET %d"))
	_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "the side service redis exited", "bye bye")
	v, err := r.try(t.Context(), 0, parseScenario(t, killBeforeFirstPublish()))
	if err != nil || v.Judgement.Verdict != properties.UnknownResult || !strings.Contains(judgementText(v), "the side service redis exited") {
		t.Errorf("with a fault the verdict is %s: %v\n%s", v.Judgement.Verdict, err, judgementText(v))
	}
}

// withSetup returns a target whose orders need a token from the setup. The setup also leaves a row that the committed
// query returns, an event that names no order of the trial, and an event that cannot be read.
func withSetup(t *testing.T, name string) targets.Target {
	t.Helper()
	target := cloneTarget(variation(t, name))
	headers := map[string]string{"Authorization": "Bearer {{.Saved.token}}"}
	target.Setup = []targets.SetupStep{
		{SQL: `INSERT INTO logins VALUES ('admin') RETURNING name`, Request: targets.Request{Save: map[string]string{"name": "body:$.name"}}},
		{Request: targets.Request{HTTP: "POST /login", Body: `{"name":"{{.Saved.name}}"}`, Save: map[string]string{"token": "body:$.token"}}},
		{Request: targets.Request{HTTP: "POST /orders", Body: `{"order":"welcome","customer":"admin"}`, Headers: headers}},
		{SQL: `INSERT INTO outbox (event_id, payload) VALUES ('added', '{"product": 1}')`},
	}
	target.App.Place = []targets.Request{{HTTP: "POST /orders", Body: `{"order":"web-{{.UUID}}","customer":"admin"}`, Headers: headers}}
	target.App.AbortBy = nil
	return target
}

func wantNoTraceOfTheSetup(t *testing.T, v triage.Trial, err error) {
	t.Helper()
	wantViolated(t, v, err)
	for _, e := range v.History {
		if w := e.Wire; w != nil && w.Label == "publish" && w.N == 1 && w.What == properties.WireRequest && w.Order != "o1" {
			t.Errorf("the first publish is of %q, want o1", w.Order)
		}
	}
}

func TestTheSetupDoesNotDisturbTheVerdict(t *testing.T) {
	t.Parallel()
	for name, text := range map[string]string{
		"a kill at the start":       withFaults(oneOrder, faultAt(`app.0/postgres "connect" #1 before`, "kill")),
		"a kill at the first event": killBeforeFirstPublish(),
		"the relay starts late":     "pace: batch\n" + oneOrder,
		"two apps":                  "workload:\n  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c2}]\n",
	} {
		if leftToWhole(name, "a kill at the first event") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			v, err := prepareRun(t, borrowSession(t), withSetup(t, "app-by-http")).try(t.Context(), 0, parseScenario(t, text))
			if name == "two apps" { // either order may be published first
				wantViolated(t, v, err)
				return
			}
			wantNoTraceOfTheSetup(t, v, err)
		})
	}
}
