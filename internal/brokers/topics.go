package brokers

import (
	"fmt"
	"regexp"
	"strings"
)

// These are the maximum lengths of names on each broker, in bytes.
const (
	maxAMQPNameLength     = 255
	maxKafkaTopicLength   = 249
	maxSQSQueueNameLength = 80
)

// These patterns do not check the length of a name. A pattern with a count such as {1,249} is slow to compile, and
// would add a millisecond to the start of every process.
var (
	kafkaTopicPattern = regexp.MustCompile(`^[A-Za-z0-9._*-]+$`)
	sqsQueuePattern   = regexp.MustCompile(`^[A-Za-z0-9_*-]+(\.fifo)?$`)
)

// checkNATSSubject validates a subject by the rules in https://docs.nats.io/nats-concepts/subjects.
func checkNATSSubject(subject string) error {
	tokens := strings.Split(subject, ".")
	for i, token := range tokens {
		misplacedWildcard := token == ">" && i < len(tokens)-1 || len(token) > 1 && strings.ContainsAny(token, "*>")
		if token == "" || strings.ContainsAny(token, " \t\r\n\x00") || misplacedWildcard {
			return fmt.Errorf(`%q is not a NATS subject; write names with dots between them, "*" for one name, ">" at the end for the rest`, subject)
		}
	}
	return nil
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

func checkKafkaTopic(topic string) error {
	if len(topic) > maxKafkaTopicLength || !kafkaTopicPattern.MatchString(topic) {
		return fmt.Errorf(`%q is not a Kafka topic; write up to 249 letters, digits, dots, dashes and underscores, "*" for any number of them`, topic)
	}
	return nil
}

func checkSQSQueue(queue string) error {
	if len(queue) > maxSQSQueueNameLength || !sqsQueuePattern.MatchString(queue) {
		return fmt.Errorf(`%q is not an SQS queue; write up to 80 letters, digits, dashes and underscores, "*" for any number of them, and .fifo at the end of a FIFO queue`, queue)
	}
	return nil
}
