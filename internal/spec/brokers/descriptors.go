package brokers

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// These are the kinds of broker that outboxtest supports.
const (
	NATS     Kind = "nats"
	RabbitMQ Kind = "rabbitmq"
	Kafka    Kind = "kafka"
	SQS      Kind = "sqs"
	HTTP     Kind = "http"

	// Default is the broker that is used if the manifest does not set broker.kind.
	Default = NATS
)

// All returns the descriptors of all brokers, in the order in which error messages list them.
func All() []Descriptor {
	return []Descriptor{natsDescriptor(), rabbitMQDescriptor(), kafkaDescriptor(), sqsDescriptor(), httpDescriptor(), smtpDescriptor(), noneDescriptor()}
}

func natsDescriptor() Descriptor {
	return Descriptor{
		Kind: NATS, DisplayName: "NATS", ServerURLScheme: "nats", ClientURLScheme: "nats", DefaultPort: "4222", DefaultImage: "nats:2",
		WordForTopic: "a subject", CheckTopic: checkNATSSubject,
		HasStreams:      true,
		DefaultRefusals: []faults.Refusal{APIError, NoResponders}, PoisonRefusal: TooLarge, Refusals: natsRefusals,
		Compose: Compose{
			Images: []string{"nats"}, URLSchemes: []string{"nats"}, Port: "4222", EnvNameHints: []string{"NATS"},
			User:     Setting{Flag: "user", EnvVariables: []string{"NATS_USER", "NATS_USERNAME"}},
			Password: Setting{Flag: "pass", EnvVariables: []string{"NATS_PASSWORD", "NATS_PASS"}},
		},
	}
}

func rabbitMQDescriptor() Descriptor {
	return Descriptor{
		Kind: RabbitMQ, DisplayName: "RabbitMQ", ServerURLScheme: "amqp", ClientURLScheme: "amqp", DefaultPort: "5672", DefaultImage: "rabbitmq:3.13",
		WordForTopic: "the name of an exchange", CheckTopic: CheckAMQPName,
		HasExchanges: true, HasVirtualHosts: true,
		DefaultRefusals: []faults.Refusal{Nack, ChannelClosed, Return, Blocked}, PoisonRefusal: TooLarge, Refusals: rabbitMQRefusals,
		Compose: Compose{
			Images: []string{"rabbitmq"}, URLSchemes: []string{"amqp", "amqps"}, Port: "5672", EnvNameHints: []string{"RABBIT", "AMQP"},
			User:        Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_USER", "RABBITMQ_USERNAME"}, Default: "guest"},
			Password:    Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_PASS", "RABBITMQ_PASSWORD"}, Default: "guest"},
			VirtualHost: Setting{EnvVariables: []string{"RABBITMQ_DEFAULT_VHOST", "RABBITMQ_VHOST"}, Default: "/"},
		},
	}
}

func kafkaDescriptor() Descriptor {
	return Descriptor{
		Kind: Kafka, DisplayName: "Kafka", ServerURLScheme: "kafka", ClientURLScheme: "kafka", DefaultPort: "9092", DefaultImage: "apache/kafka:4.1.1",
		WordForTopic: "a topic", CheckTopic: checkKafkaTopic,
		HasConsumerGroups:  true,
		AutoCommitInterval: 5 * time.Second, // auto.commit.interval.ms
		DefaultRefusals:    []faults.Refusal{"NOT_ENOUGH_REPLICAS", "UNKNOWN_SERVER_ERROR"},
		// Clients answer MESSAGE_TOO_LARGE by splitting the batch by its size, which never ends for small records.
		PoisonRefusal: "INVALID_RECORD", Refusals: kafkaRefusals,
		Compose: Compose{
			Images: []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "redpanda"}, Port: "9092", EnvNameHints: []string{"KAFKA"},
		},
	}
}

func sqsDescriptor() Descriptor {
	return Descriptor{
		Kind: SQS, DisplayName: "SQS", ServerURLScheme: "sqs", ClientURLScheme: "http", DefaultPort: "9324",
		WordForTopic: "a queue", CheckTopic: checkSQSQueue,
		HasFIFOQueues: true, IsEmulatedInMemory: true, ConnectsOnDemand: true,
		DefaultRefusals: []faults.Refusal{Throttling, BatchEntry}, PoisonRefusal: TooLarge, Refusals: sqsRefusals,
		Compose: Compose{
			Images:     []string{"elasticmq", "elasticmq-native", "localstack", "localstack-pro"},
			URLSchemes: []string{"http", "https"}, EnvNameHints: []string{"SQS"},
		},
	}
}

func httpDescriptor() Descriptor {
	return Descriptor{
		Kind: HTTP, DisplayName: "HTTP", Noun: "endpoint", ClientURLScheme: "http", DefaultPort: "80",
		WordForTopic: "a path", CheckTopic: checkHTTPPath,
		IsFinal: true, IsEmulatedInMemory: true, ConnectsOnDemand: true, HasSharedURL: true, CallsConsumer: true,
		DefaultRefusals: []faults.Refusal{ServiceUnavailable, InternalServerError, TooManyRequests, SlowAnswer},
		// A sender may answer 413 by splitting its bundle, which never ends for a single event.
		PoisonRefusal: BadRequest, Refusals: httpRefusals,
	}
}
