package brokers

import "time"

func natsDescriptor() Descriptor {
	return Descriptor{
		Kind: NATS, Title: "NATS", Scheme: "nats", ClientScheme: "nats", Port: "4222", Image: "nats:2",
		TopicNoun: "a subject", CheckTopic: checkNATSSubject,
		HasStreams: true,
		Compose: Compose{
			Images: []string{"nats"}, Schemes: []string{"nats"}, Port: "4222", NameHints: []string{"NATS"},
			User:     Setting{Flag: "user", Variables: []string{"NATS_USER", "NATS_USERNAME"}},
			Password: Setting{Flag: "pass", Variables: []string{"NATS_PASSWORD", "NATS_PASS"}},
		},
	}
}

func rabbitMQDescriptor() Descriptor {
	return Descriptor{
		Kind: RabbitMQ, Title: "RabbitMQ", Scheme: "amqp", ClientScheme: "amqp", Port: "5672", Image: "rabbitmq:3.13",
		TopicNoun: "the name of an exchange", CheckTopic: CheckAMQPName,
		HasExchanges: true, HasVirtualHosts: true,
		Compose: Compose{
			Images: []string{"rabbitmq"}, Schemes: []string{"amqp", "amqps"}, Port: "5672", NameHints: []string{"RABBIT", "AMQP"},
			User:        Setting{Variables: []string{"RABBITMQ_DEFAULT_USER", "RABBITMQ_USERNAME"}, Default: "guest"},
			Password:    Setting{Variables: []string{"RABBITMQ_DEFAULT_PASS", "RABBITMQ_PASSWORD"}, Default: "guest"},
			VirtualHost: Setting{Variables: []string{"RABBITMQ_DEFAULT_VHOST", "RABBITMQ_VHOST"}, Default: "/"},
		},
	}
}

func kafkaDescriptor() Descriptor {
	return Descriptor{
		Kind: Kafka, Title: "Kafka", Scheme: "kafka", ClientScheme: "kafka", Port: "9092", Image: "apache/kafka:4.1.1",
		TopicNoun: "a topic", CheckTopic: checkKafkaTopic,
		HasConsumerGroups:  true,
		AutoCommitInterval: 5 * time.Second, // auto.commit.interval.ms
		Compose: Compose{
			Images: []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "redpanda"}, Port: "9092", NameHints: []string{"KAFKA"},
		},
	}
}

func sqsDescriptor() Descriptor {
	return Descriptor{
		Kind: SQS, Title: "SQS", Scheme: "sqs", ClientScheme: "http", Port: "9324",
		TopicNoun: "a queue", CheckTopic: checkSQSQueue,
		HasFIFOQueues: true, ConnectsOnDemand: true,
		Compose: Compose{
			Images:  []string{"elasticmq", "elasticmq-native", "localstack", "localstack-pro"},
			Schemes: []string{"http", "https"}, NameHints: []string{"SQS"},
		},
	}
}
