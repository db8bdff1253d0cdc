//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/onboard/doctor"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestIsolationOnEachBroker(t *testing.T) {
	t.Parallel()
	for kind, ownURL := range map[string]string{"rabbitmq": "amqp://me:mine@mq.test:5672/shop", "kafka": "kafka://events.test:29092", "sqs": "http://aws.test:4566"} {
		t.Run(kind, func(t *testing.T) {
			s := sessionOnBroker(t, kind)
			sc := parseScenario(t, withFaults(oneOrder, killAt(`relay.*/broker "publish" #1 before`, "when backends are gone")))
			for name, want := range map[string][]string{"polling": nil, "mark-before-publish": {properties.NoLostEvent}} {
				v, err := prepareRun(t, s, isolated(findBuiltin(t, name).Target, ownPostgresURL, ownURL)).recheck(t.Context(), 0, sc)
				wantViolated(t, v, err, want...)
			}
		})
	}
}

// The committed query needs the migration's table, so the trial passes only if the migration has reached the template.
func TestAnIsolatedMigrationKeepsItsAddressAndItsOwner(t *testing.T) {
	target := isolatedOnNATS(reference(t))
	target.Schema.Run = []string{"psql", "--no-psqlrc", ownPostgresURL, "-c", `CREATE TABLE migrated (); ALTER TABLE migrated OWNER TO shop; GRANT ALL ON DATABASE shop TO shop`}
	target.Committed = "SELECT * FROM (" + target.Committed + ") c WHERE NOT EXISTS (SELECT FROM migrated)"
	wantPass(t, borrowSession(t), target, oneOrder)
}

func TestTheDoctorListsWhatWasRefusedAlthoughAllStepsPass(t *testing.T) {
	target := isolatedOnNATS(variation(t, "relay-sends-telemetry"))
	target.Relay.Env[envTelemetryURL] = "http://telemetry.test:4318/"
	r := prepareRun(t, borrowSession(t), target)
	e, err := doctor.DryRun(t.Context(), r.Run, func(...harness.Step) {})
	if err != nil || e.Wrong() != nil || len(e.Refused) != 1 || !strings.HasPrefix(e.Refused[0], "relay.0 tried to reach telemetry.test:4318,") {
		t.Errorf("%v: the refusals are %q, and the steps are\n%s", err, e.Refused, stepsText(e.Steps))
	}
}

func TestARefusalDoesNotDisplaceTheAdviceForAFailedRole(t *testing.T) {
	target := isolatedOnNATS(reference(t))
	target.App.Start = []string{"bash", "-c", `exec 3<>/dev/tcp/telemetry.test/4318; echo hello >&3; read -r <&3; exit 7`}
	e := runDoctor(t, borrowSession(t), target)
	wrong := e.Wrong()
	if wrong == nil || strings.Contains(wrong.What+wrong.Mend, "telemetry") || !strings.Contains(wrong.Mend, "log") {
		t.Errorf("want the ordinary advice, but the step is %+v", wrong)
	}
	if len(e.Refused) != 1 || !strings.HasPrefix(e.Refused[0], "app.0 tried to reach telemetry.test:4318,") {
		t.Errorf("the refusals are %q", e.Refused)
	}
}

// Only a command inside the app's namespace finds the app at this port.
func TestACommandPlacesOrdersInTheAppsNamespace(t *testing.T) {
	target := isolatedOnNATS(variation(t, "named-by-answer"))
	curl := []string{"curl", "--disable", "--silent", "--show-error", "--fail", "--noproxy", "*", "--data", "@-", "http://127.0.0.1:{{.Port}}/orders"}
	target.App.Place = []targets.Request{{Run: curl, Body: `{"quantity": 2}`, ID: "body:$.id"}}
	wantUnansweredOrderIsFound(t, target)
}

// The twin notices the silence only by its keepalives, so it passes only if the black hole is on its own socket.
func TestSilenceActsOnTheSocketOfAnIsolatedRole(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, target, postgresURL, violated string }{
		{"twin", "relay-counts-on-tcp", ownPostgresURL, ""},
		{"twin on IPv6", "relay-counts-on-tcp", "postgres://shop@[::1]/shop", ""},
		{"mutant", "relay-has-no-timeout", ownPostgresURL, properties.SurvivesSilentConnections},
	} {
		if leftToWhole(c.name, "twin") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), isolated(variation(t, c.target), c.postgresURL, "nats://broker.test:4222"))
			try := r.try
			if c.violated != "" {
				try = r.recheck
			}
			v, err := try(t.Context(), 0, onlyCell(t, r, faults.Silence, `"update outbox" #1 unanswered`).Scenario)
			wantViolated(t, v, err, strings.Fields(c.violated)...)
		})
	}
}
