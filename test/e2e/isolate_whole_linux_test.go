//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestIsolationOnEachBroker(t *testing.T) {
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
