package brokers

import (
	"fmt"
	"path"
	"regexp"
	"slices"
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

func checkHTTPPath(pattern string) error {
	if !strings.HasPrefix(pattern, "/") || strings.ContainsAny(pattern, "?# \t\r\n") {
		return fmt.Errorf(`%q is not the path of a URL; write it without host and query, such as /hooks/orders, with "*" for any text`, pattern)
	}
	return nil
}

// DefaultExchange is the RabbitMQ exchange that a trial has if its manifest names no topics.
const DefaultExchange = "events"

// MatchesName reports whether a name is in the list, or matches a pattern in it. In a pattern, * stands for any text.
func MatchesName(patterns []string, name string) bool {
	// The name of an exchange may have the other characters that path.Match treats specially.
	escape := strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`, "/", "\x00")
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if !strings.Contains(pattern, "*") {
			return pattern == name
		}
		matches, err := path.Match(escape.Replace(pattern), strings.ReplaceAll(name, "/", "\x00"))
		return err == nil && matches
	})
}

// MatchesSubject reports whether a subject matches one of the patterns, which may have NATS wildcards.
func MatchesSubject(patterns []string, subject string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		want, got := strings.Split(pattern, "."), strings.Split(subject, ".")
		for i, token := range want {
			switch {
			case token == ">":
				return len(got) > i
			case i >= len(got), got[i] == ">", token != "*" && token != got[i]:
				return false
			}
		}
		return len(want) == len(got)
	})
}

// IsInternalKafkaTopic reports whether a topic holds the state of Kafka or of a client, and no events. By convention
// such a name begins with two underscores, as that of Debezium's heartbeats does.
func IsInternalKafkaTopic(topic string) bool { return strings.HasPrefix(topic, "__") }
