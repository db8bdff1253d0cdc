package parts

import (
	"fmt"
	"os"

	"github.com/outboxtest/outboxtest/targets"
)

// requiredEnv reads an environment variable that the harness sets for every role.
func requiredEnv(name string) (string, error) {
	value := os.Getenv(name)
	if value == "" {
		return "", fmt.Errorf("%s is not set: the harness sets it for every role", name)
	}
	return value, nil
}

// brokerSettings returns the broker's URL and the trial's topic.
func brokerSettings() (url, topic string, err error) {
	if url, err = requiredEnv(targets.EnvBrokerURL); err != nil {
		return "", "", err
	}
	topic, err = requiredEnv(targets.EnvTopic)
	return url, topic, err
}

// instanceName returns the name that this process gives to its connections.
func instanceName() string { return os.Getenv(targets.EnvInstance) }
