package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// ownPostgresURL is a login that no server of the harness has.
const ownPostgresURL = "postgres://shop:secret@db.test:5433/shop?sslmode=prefer"

// isolated returns the target with addresses and logins that stand for those written in a service's source.
func isolated(target targets.Target, postgresURL, brokerURL string) targets.Target {
	target = cloneTarget(target)
	target.Isolate = true
	for _, p := range []*targets.Process{&target.App.Process, &target.Relay.Process, &target.Consumer.Process} {
		p.Env = map[string]string{targets.EnvPostgresURL: postgresURL, targets.EnvBrokerURL: brokerURL}
	}
	return target
}

func isolatedOnNATS(target targets.Target) targets.Target {
	return isolated(target, ownPostgresURL, "nats://me:mine@localhost:4222")
}

// Overlapping orders take two apps, which both listen on port 80.
func TestIsolatedInstancesKeepTheirAddressesLoginsAndPort(t *testing.T) {
	target := isolatedOnNATS(variation(t, "app-by-http"))
	target.App.Port = 80
	sc := withFaults(oneOrder+"  - overlap: [{order: o2, customer: c1}, {order: o3, customer: c2}]\n", killAt(`app.0/postgres "insert orders" #1 unanswered`, "when backends are gone"))
	v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, sc))
	wantViolated(t, v, err)
}

func TestIsolationKeepsAMutantApartFromItsTwin(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, withFaults(oneOrder, killAt(`relay.*/broker "publish" #1 before`, "when backends are gone")))
	for name, want := range map[string][]string{"polling": nil, "mark-before-publish": {properties.NoLostEvent}} {
		v, err := prepareRun(t, s, isolatedOnNATS(findBuiltin(t, name).Target)).recheck(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
	}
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

// Only a command inside the app's namespace finds the app at this port.
func TestACommandPlacesOrdersInTheAppsNamespace(t *testing.T) {
	target := isolatedOnNATS(variation(t, "named-by-answer"))
	curl := []string{"curl", "--disable", "--silent", "--show-error", "--fail", "--noproxy", "*", "--data", "@-", "http://127.0.0.1:{{.Port}}/orders"}
	target.App.Place = []targets.Request{{Run: curl, Body: `{"quantity": 2}`, ID: "body:$.id"}}
	wantUnansweredOrderIsFound(t, target)
}
