package e2e

import (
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
