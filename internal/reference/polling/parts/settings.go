package parts

import (
	"fmt"
	"os"

	"github.com/outboxtest/outboxtest/targets"
)

// setting reads a variable that the harness sets for every role.
func setting(name string) (string, error) {
	value := os.Getenv(name)
	if value == "" {
		return "", fmt.Errorf("%s is not set: the harness sets it for every role", name)
	}
	return value, nil
}

// brokerSettings are the broker's URL and the trial's topic.
func brokerSettings() (url, topic string, err error) {
	if url, err = setting(targets.EnvBrokerURL); err != nil {
		return "", "", err
	}
	topic, err = setting(targets.EnvTopic)
	return url, topic, err
}

// instance names this process on its connections.
func instance() string { return os.Getenv(targets.EnvInstance) }
