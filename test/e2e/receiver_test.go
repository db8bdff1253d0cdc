package e2e

import (
	"runtime"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Whichever relay gets the row is killed at its own publish, although both dial the same URL.
func TestAllRelaysShareAStoredURL(t *testing.T) {
	t.Parallel()
	const table = "CREATE TABLE endpoints (url text);"
	for name, change := range map[string]func(*targets.Target){
		"registered by the setup": func(target *targets.Target) {
			addSchema(table)(target)
			target.Setup = []targets.SetupStep{{SQL: "INSERT INTO endpoints VALUES ('{{.Broker.URL}}')"}}
		},
		"written in the schema": func(target *targets.Target) {
			addSchema(table + "INSERT INTO endpoints VALUES ('http://partner.test:9000')")(target)
			target.Isolate = true
		},
	} {
		target := manifest.OnBroker(variation(t, "relay-reads-its-url"), string(brokers.HTTP))
		if change(&target); runtime.GOOS == "linux" {
			target.Relay.Replicas = 2
		} else if target.Isolate {
			continue
		}
		t.Run(name, func(t *testing.T) {
			sc := withFaults(twoOrders, killAt(`relay.*/broker "publish" #1 unanswered`, "when backends are gone"))
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, sc))
			wantViolated(t, v, err)
			hasClaimed := map[string]bool{}
			for _, x := range history.NewView(v.History).Exchanges() {
				hasClaimed[x.Instance()] = hasClaimed[x.Instance()] || x.Label == "select outbox"
				if x.Label == "publish" && !hasClaimed[x.Instance()] {
					t.Errorf("a publish is on %s, whose instance has claimed no row", x.LinkName)
				}
			}
		})
	}
}

func receiverTarget(t *testing.T, name string) targets.Target {
	t.Helper()
	target := variation(t, name)
	target.Broker = targets.Broker{Kind: string(brokers.HTTP)}
	return target
}

func TestTheConsumerIsTheReceiver(t *testing.T) {
	t.Parallel()
	lostAnswer := killAt(`consumer.0/broker "ack" #1 before`, "when backends are gone")
	brokenInsert := faultAt(`consumer.0/postgres "insert effects" #1 before`, "cut")
	silentInsert := faultAt(`consumer.0/postgres "insert effects" #1 before`, "silence")
	for _, c := range []struct{ name, target, fault, property, cause string }{
		{"twin of a duplicate", "receiver", lostAnswer, "", ""},
		{"duplicate", "receiver-applies-duplicates", lostAnswer, properties.AppliedOnce, "repeat-applied"},
		{"twin of an error", "receiver", brokenInsert, "", ""},
		{"ok after an error", "receiver-answers-ok-after-an-error", brokenInsert, properties.AppliedOnce, "ack-before-effect"},
		{"no new connection", "receiver-keeps-its-connection", brokenInsert, properties.NoStall, "receiver-keeps-refusing"},
		{"only the answer is lost", "receiver-of-one-attempt", lostAnswer, "", ""},
		{"the request is lost", "receiver-of-one-attempt", faultAt(`consumer.0/broker "deliver" #1 before`, "kill"), properties.NoLostEvent, "gave-up-after-error"},
		{"twin of a silence", "receiver", silentInsert, "", ""},
		{"no timeout", "receiver-keeps-its-connection", silentInsert, properties.SurvivesSilentConnections, "no-timeout"},
	} {
		if leftToWhole(c.name, "twin of a duplicate", "duplicate", "twin of an error", "no new connection") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), receiverTarget(t, c.target))
			try := r.try
			if c.property != "" {
				try = r.recheck
			}
			v, err := try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, c.fault)))
			if wantViolated(t, v, err, strings.Fields(c.property)...); c.property != "" {
				wantCauseOf(t, v, c.property, c.cause)
			}
		})
	}
}
