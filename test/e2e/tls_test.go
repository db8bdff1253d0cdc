package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	cutBeforePublishInTLS = `{at: 'relay.0/broker "publish" #1 before', do: cut}`
	verifiedPostgresURL   = "postgres://{{.Database.User}}:{{.Database.Password}}@{{.Database.Addr}}/{{.Database.Name}}?sslmode=verify-full"
)

// targetInTLS returns a target whose relay needs TLS for both servers. In the client's command, @ is the folder of the scripts.
func targetInTLS(t *testing.T, kind brokers.Kind, url, client string) targets.Target {
	t.Helper()
	scripts, err := filepath.Abs("testdata/tls")
	if err != nil {
		t.Fatal(err)
	}
	target := manifest.OnBroker(cloneTarget(variation(t, "relay-in-tls")), string(kind))
	target.TLS, target.Relay.Replicas = true, 1
	target.Isolate = !strings.Contains(url, "{{.Broker.Addr}}") // a fixed address must never be dialed outside a namespace
	target.Relay.Env = map[string]string{
		"TLS_URL": url, "TLS_CLIENT": strings.ReplaceAll(client, "@", scripts), targets.EnvPostgresURL: verifiedPostgresURL, targets.EnvDatabaseURL: verifiedPostgresURL,
	}
	return target
}

func TestSmokeACutThroughTLSLosesOnlyTheEventOfABrokenRelay(t *testing.T) {
	s := borrowSession(t)
	for ignoresErrors, want := range map[string][]string{"": nil, "yes": {properties.NoLostEvent}} {
		target := targetInTLS(t, brokers.HTTP, "https://{{.Broker.Addr}}/events", "")
		target.Relay.Env["TLS_IGNORES_ERRORS"] = ignoresErrors
		v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, cutBeforePublishInTLS)))
		wantViolated(t, v, err, want...)
	}
}
