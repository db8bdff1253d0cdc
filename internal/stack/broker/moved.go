package broker

import "github.com/outboxtest/outboxtest/internal/brokers"

// The kinds of broker have moved to package brokers.
const (
	NATS     = string(brokers.NATS)
	RabbitMQ = string(brokers.RabbitMQ)
	Kafka    = string(brokers.Kafka)
	SQS      = string(brokers.SQS)
)

// legacy has the methods that Descriptor replaces.
type legacy interface {
	Kind() string
	Title() string
}

// Kind is replaced by Descriptor().Kind.
func (b *Base) Kind() string { return string(b.kind) }

// Title is replaced by Descriptor().Title.
func (b *Base) Title() string { return b.Descriptor().Title }
