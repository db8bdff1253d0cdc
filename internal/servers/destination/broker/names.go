package broker

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Names is the list of the Kafka topics, RabbitMQ exchanges or SQS queues of a [Stream]. A name that contains * is a pattern, and
// stands for every matching topic.
type Names []string

// Name returns the first name.
func (n Names) Name() string { return n[0] }

// Topics returns all names, including patterns.
func (n Names) Topics() []string { return n }

// Literals returns the names that are not patterns.
func (n Names) Literals() []string {
	return slices.DeleteFunc(slices.Clone(n), func(name string) bool { return strings.Contains(name, "*") })
}

// Topic returns the topic that publishers should use: the first literal name, or else a name that matches the
// first pattern.
func (n Names) Topic() string {
	if plain := n.Literals(); len(plain) > 0 {
		return plain[0]
	}
	return strings.ReplaceAll(n[0], "*", "event")
}

// Matches reports whether the topic equals a name in the list or matches a pattern in the list.
func (n Names) Matches(topic string) bool { return brokers.MatchesName(n, topic) }
