//go:build containers

package e2e

import (
	"cmp"
	"fmt"
	"os"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

func TestServersFromImagesSurviveTheirFaultsOnTheClock(t *testing.T) {
	turns.NeedServers(t)
	imageByKind := map[string]string{
		"postgres": cmp.Or(os.Getenv("OUTBOXTEST_TEST_PGVECTOR_IMAGE"), "pgvector/pgvector:pg16"), "mariadb": cmp.Or(os.Getenv("OUTBOXTEST_TEST_MARIADB_IMAGE"), "mariadb:11"),
		"rabbitmq": cmp.Or(os.Getenv("OUTBOXTEST_TEST_RABBITMQ_IMAGE"), "rabbitmq:3.13"), "redis": cmp.Or(os.Getenv("OUTBOXTEST_TEST_REDIS_IMAGE"), "redis:7"),
	}
	for _, c := range []struct {
		database      databases.Kind
		broker, fault string
	}{{databases.Postgres, "rabbitmq", "failover postgres"}, {databases.MariaDB, "redis", "restart postgres"}} {
		t.Run(c.broker, func(t *testing.T) {
			s, target := openUntilCleanup(t, session.Options{Database: c.database, Broker: c.broker}), reference(t)
			target.ServerImages = imageByKind
			sc := parseScenario(t, "workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}]\nfaults:\n"+
				"  - {at: 'relay.0/postgres \"update outbox\" #1 before', do: "+c.fault+"}\n"+
				"  - {at: 'app.0/postgres \"commit\" #2 before', do: restart broker}\n")
			if v := runTrials(t, s, target, sc, 1)[0]; v.Judgement.Verdict != properties.Pass {
				t.Errorf("the verdict is %s; %s", v.Judgement.Verdict, judgementText(v))
			}
			st := serversOf(s).Stacks[0]
			if why := st.WhyTimeCannotSkip(); why != "" || len(st.Differences()) > 0 {
				t.Errorf("the clock is real because %q, and the servers lack %q", why, st.Differences())
			}
			for _, pid := range []int{st.Database.LocalPID(), st.Broker.LocalPID()} {
				if _, err := os.Stat(fmt.Sprintf("/proc/%d/root%s", pid, os.Args[0])); !os.IsNotExist(err) {
					t.Errorf("the process %d sees the files of this machine: %v", pid, err)
				}
			}
		})
	}
}
