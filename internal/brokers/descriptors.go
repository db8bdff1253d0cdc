package brokers

import "time"

func natsDescriptor() Descriptor {
	return Descriptor{
		Kind: NATS, Title: "NATS", Scheme: "nats", ClientScheme: "nats", DefaultPort: "4222", DefaultImage: "nats:2",
		TopicNoun: "a subject", CheckTopic: checkNATSSubject,
		HasStreams: true,
		Compose: Compose{
			Images: []string{"nats"}, URLSchemes: []string{"nats"}, Port: "4222", EnvNameHints: []string{"NATS"},
			User:     Setting{Flag: "user", EnvVariables: []string{"NATS_USER", "NATS_USERNAME"}},
			Password: Setting{Flag: "pass", EnvVariables: []string{"NATS_PASSWORD", "NATS_PASS"}},
		},
	}
}

func rabbitMQDescriptor() Descriptor {
	return Descriptor{
		Kind: RabbitMQ, Title: "RabbitMQ", Scheme: "amqp", ClientScheme: "amqp", DefaultPort: "5672", DefaultImage: "rabbitmq:3.13",
		TopicNoun: "the name of an exchange", CheckTopic: CheckAMQPName,
		HasExchanges: true, HasVirtualHosts: true,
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
		Kind: Kafka, Title: "Kafka", Scheme: "kafka", ClientScheme: "kafka", DefaultPort: "9092", DefaultImage: "apache/kafka:4.1.1",
		TopicNoun: "a topic", CheckTopic: checkKafkaTopic,
		HasConsumerGroups:  true,
		AutoCommitInterval: 5 * time.Second, // auto.commit.interval.ms
		Compose: Compose{
			Images: []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "redpanda"}, Port: "9092", EnvNameHints: []string{"KAFKA"},
		},
	}
}

func sqsDescriptor() Descriptor {
	return Descriptor{
		Kind: SQS, Title: "SQS", Scheme: "sqs", ClientScheme: "http", DefaultPort: "9324",
		TopicNoun: "a queue", CheckTopic: checkSQSQueue,
		HasFIFOQueues: true, ConnectsOnDemand: true,
		Compose: Compose{
			Images:     []string{"elasticmq", "elasticmq-native", "localstack", "localstack-pro"},
			URLSchemes: []string{"http", "https"}, EnvNameHints: []string{"SQS"},
		},
	}
}
