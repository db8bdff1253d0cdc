package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// On a stream of Redis with consumer groups, the reference passes and the mutants fail.
func TestSmokeRedis(t *testing.T) {
	runBrokerCases(t, sessionOnBroker(t, "redis"), []brokerCase{
		{"polling", `0/broker "publish"`, ""},
		{"publish-without-ack", `0/broker "publish"`, properties.NoLostEvent},
		{"polling", `consumer.0/broker "ack" #1`, ""},
		{"ack-before-apply", `consumer.0/broker "ack"`, properties.AppliedOnce},
	})
}

func TestAConsumerOfRedisLosesWhatNoKeyHolds(t *testing.T) {
	s := sessionOnBroker(t, "redis")
	kill := parseScenario(t, withFaults(oneOrder, `{at: 'consumer.0/postgres "insert effects" #1 before', do: kill}`))
	for name, cause := range map[string]string{"redis-moves": "", "redis-pops": "taken-before-effect", "redis-subscribes": "channel-keeps-nothing"} {
		t.Run(name, func(t *testing.T) {
			v, err := prepareRun(t, s, variation(t, name)).try(t.Context(), 0, kill)
			if cause == "" {
				wantViolated(t, v, err)
				return
			}
			wantViolated(t, v, err, properties.AppliedOnce)
			wantCauseOfFirstViolation(t, v, cause, "")
		})
	}
}

func TestALockInTheRedisOfTheEventsIsAwaited(t *testing.T) {
	target := withRedis(t, "SET row:%d 1 NX EX 8")
	target.Services, target.Broker.Kind, target.Relay.Env[redisAddrVariable] = nil, "redis", "{{.Broker.Addr}}"
	v := runTrials(t, sessionOnBroker(t, "redis"), target, parseScenario(t, killBeforeFirstPublish()), 1)[0]
	if got := outcomesOf(v); !slices.Equal(got, []string{"no-stall: late"}) {
		t.Errorf("got %v: %s", got, judgementText(v))
	}
}
