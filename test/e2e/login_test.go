package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// relayWithLogin returns the reference, with parameters added to the relay's URL of PostgreSQL.
func relayWithLogin(t *testing.T, parameters string) targets.Target {
	t.Helper()
	target := cloneTarget(reference(t))
	target.Relay.Env = map[string]string{
		targets.EnvPostgresURL: "postgres://{{.Postgres.User}}:{{.Postgres.Password}}@{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?" + parameters,
	}
	return target
}

// The targets share their servers, so the later ones also show that a run does not inherit the method of the last.
func TestAClientGetsThePasswordMethodThatItRequires(t *testing.T) {
	s := borrowSession(t)
	for _, parameters := range []string{"sslmode=disable&require_auth=scram-sha-256", "sslmode=prefer&require_auth=md5"} {
		r := prepareRun(t, s, relayWithLogin(t, parameters))
		v, err := r.try(t.Context(), 0, parseScenario(t, "workload: [{place: {order: o1}}]"))
		if err != nil || v.Judgement.Verdict != properties.Pass {
			t.Errorf("%s: %v\n%s", parameters, err, judgementText(v))
		}
	}
}

func TestAClientThatCannotLogInIsToldWhy(t *testing.T) {
	t.Parallel()
	for parameters, want := range map[string]string{
		"sslmode=require":                       "declined its request for TLS",
		"sslmode=disable&require_auth=password": "asked for a SCRAM login",
		"sslmode=disable&password=wrong":        "28P01",
	} {
		if leftToWhole(parameters, "sslmode=require") {
			continue
		}
		t.Run(parameters, func(t *testing.T) {
			s, target := borrowSession(t), relayWithLogin(t, parameters)
			out := runDoctor(t, s, target)
			wrong := out.Wrong()
			if wrong == nil || wrong.Name != diagnosis.Event || !strings.Contains(wrong.What, want) {
				t.Fatal(stepsText(out.Steps))
			}
			wantRunAgrees(t, s, target, *wrong)
		})
	}
}
