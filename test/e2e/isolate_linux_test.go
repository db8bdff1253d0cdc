package e2e

import (
	"testing"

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
