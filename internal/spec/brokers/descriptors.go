package brokers

// Default is the broker that is used if the manifest does not set broker.kind.
const Default = NATS

// All returns the descriptors of all brokers, in the order in which error messages list them.
func All() []Descriptor {
	return []Descriptor{
		natsDescriptor(),
		rabbitMQDescriptor(),
		kafkaDescriptor(),
		sqsDescriptor(),
		redisDescriptor(),
		httpDescriptor(),
		smtpDescriptor(),
		noneDescriptor(),
	}
}
