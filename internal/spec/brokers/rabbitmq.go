package brokers

import (
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// RabbitMQ is a RabbitMQ server, whose clients speak AMQP 0-9-1.
const RabbitMQ Kind = "rabbitmq"

// These are the refusals of RabbitMQ, besides [TooLarge].
const (
	Nack          faults.Refusal = "nack"
	Return        faults.Refusal = "return"
	ChannelClosed faults.Refusal = "channel-closed"
	Blocked       faults.Refusal = "blocked"
)

// DefaultExchange is the RabbitMQ exchange that a trial has if its manifest names no topics.
const DefaultExchange = "events"

const maxAMQPNameLength = 255

func rabbitMQDescriptor() Descriptor {
	return Descriptor{
		Kind: RabbitMQ, DisplayName: "RabbitMQ", ServerURLScheme: "amqp", ClientURLScheme: "amqp", DefaultPort: "5672", DefaultImage: "rabbitmq:3.13", CanBeUnpacked: true,
		WordForTopic: "the name of an exchange", CheckTopic: CheckAMQPName,
		HasExchanges: true, HasVirtualHosts: true, HasDeadLetters: true, HoldsWithoutTimer: true,
		DefaultRefusals: []faults.Refusal{Nack, ChannelClosed, Return, Blocked}, PoisonRefusal: TooLarge, Refusals: rabbitMQRefusals,
		Compose: Compose{
			Images: []string{"rabbitmq"}, URLSchemes: []string{"amqp", "amqps"}, Port: "5672", EnvNameHints: []string{"RABBIT", "AMQP"},
			User:        Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_USER", "RABBITMQ_USERNAME"}, Default: "guest"},
			Password:    Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_PASS", "RABBITMQ_PASSWORD"}, Default: "guest"},
			VirtualHost: Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_VHOST", "RABBITMQ_VHOST"}, Default: "/"},
		},
		Opening: Opening{Starts: []string{"AMQP"}},
		Hints: Hints{
			// Celery brings a pinned amqp== along, whichever broker it uses.
			Libraries: `amqp[^=\n]|rabbit|\b(pika|lapin|bunny)\b`, Names: `RABBIT|AMQP|RMQ`, Addresses: `^amqps?://`, SpringVariables: "SPRING_RABBITMQ_ADDRESSES",
			Variables: []Variable{
				{Name: `(VHOST|VIRTUAL_?HOST)$`, Template: "{{.Stream}}"},
				{Name: `^SPRING_RABBITMQ.*` + AddressName, Value: `^([^:]|:[^/])*$`, Template: "{{.Broker.URL}}"},
			},
		},
	}
}

// CheckAMQPName checks the name of an exchange or a queue that the harness declares on RabbitMQ.
func CheckAMQPName(name string) error {
	switch {
	case len(name) > maxAMQPNameLength:
		return fmt.Errorf("the name is longer than %d bytes, which is the most that AMQP allows", maxAMQPNameLength)
	case strings.HasPrefix(name, "amq."):
		return fmt.Errorf("%q is reserved by RabbitMQ: names that begin with amq. cannot be declared; leave it out, because it already exists", name)
	}
	return nil
}

func rabbitMQRefusals() []Refusal {
	awaited := requirement{Acknowledged | AtCommit, "a publish on a channel with confirms or in a transaction"}
	return []Refusal{
		{Name: Nack, needs: requirement{Acknowledged, "a publish on a channel with confirms"}, About: "The broker answers with basic.nack, as it does if a queue is full"},
		{Name: Return, needs: requirement{IfUnroutable, "a mandatory publish outside a transaction"}, About: "The broker sends the message back with 312 NO_ROUTE, and then confirms it"},
		{Name: ChannelClosed, needs: awaited, About: "The broker closes the channel with 404 NOT_FOUND, as it does while the exchange is missing"},
		{Name: Blocked, needs: awaited, IsStored: true, DefaultTime: time.Second, About: "The broker sends connection.blocked and reads nothing more until the fault ends, as in a memory alarm"},
		{Name: TooLarge, needs: awaited, About: "The broker closes the channel with 406 PRECONDITION_FAILED, because the message exceeds its limit"},
	}
}
