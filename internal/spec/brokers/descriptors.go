package brokers

// Default is the broker that is used if the manifest does not set broker.kind.
const Default = NATS

// All returns the descriptors of all brokers, in the order in which error messages list them.
func All() (all []Descriptor) {
	for _, build := range builders() {
		all = append(all, build())
	}
	return all
}

func builders() []func() Descriptor {
	return []func() Descriptor{
		natsDescriptor,
		rabbitMQDescriptor,
		kafkaDescriptor,
		sqsDescriptor,
		redisDescriptor,
		httpDescriptor,
		smtpDescriptor,
		noneDescriptor,
	}
}
