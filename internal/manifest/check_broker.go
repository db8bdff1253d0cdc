package manifest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The kinds of broker. Without one it is NATS.
const (
	brokerNATS     = "nats"
	brokerRabbitMQ = "rabbitmq"
	brokerKafka    = "kafka"
	brokerSQS      = "sqs"
)

// mostName is the longest name of an exchange or a queue, in bytes: a short string of
// AMQP 0-9-1.
const mostName = 255

// Lengths are not in these patterns: a repeat of hundreds costs every process that has them
// a millisecond at its start.

// goodTopic is a topic as Kafka takes it, or a pattern, of up to mostTopic bytes.
var goodTopic = regexp.MustCompile(`^[A-Za-z0-9._*-]+$`)

const mostTopic = 249

// goodStream follows https://docs.nats.io/nats-concepts/jetstream/streams.
var goodStream = regexp.MustCompile(`^[^\s.*>/\\]+$`)

// goodQueue is a queue as SQS takes it, or a pattern, of up to mostQueue bytes.
var goodQueue = regexp.MustCompile(`^[A-Za-z0-9_*-]+(\.fifo)?$`)

const mostQueue = 80

// BrokerKinds are the kinds of broker that a manifest can name.
func BrokerKinds() []string { return []string{brokerNATS, brokerRabbitMQ, brokerKafka, brokerSQS} }

// ExchangeTypes are the types of exchange that a manifest can name: those that a queue can
// be bound to for everything. To a direct exchange it is bound for one key at a time.
func ExchangeTypes() []string { return []string{"topic", "fanout", "headers"} }

// deduplicationScopes are the values of a FIFO queue's attribute DeduplicationScope.
func deduplicationScopes() []string { return []string{"queue", "messageGroup"} }

func checkScope(b Broker, f *findings) {
	const key = "broker.deduplication-scope"
	made := func(topic string) bool { return strings.HasSuffix(topic, ".fifo") && !strings.Contains(topic, "*") }
	switch scope := b.DeduplicationScope; {
	case scope == "":
	case !slices.Contains(deduplicationScopes(), scope):
		f.add(key, "there is no scope %q; %s", scope, meant(scope, deduplicationScopes()))
	case b.Kind != brokerSQS || !slices.ContainsFunc(b.Topics, made):
		f.add(key, "only a FIFO queue of SQS has one; name it in topics, as orders.fifo, or leave this out")
	}
}

func checkBroker(b Broker, f *findings) {
	checkScope(b, f)
	if b.ExchangeType != "" && !slices.Contains(ExchangeTypes(), b.ExchangeType) {
		f.add("broker.exchange-type", "there is no exchange type %q here; %s", b.ExchangeType, meant(b.ExchangeType, ExchangeTypes()))
	}
	if b.Kind != "" && !slices.Contains(BrokerKinds(), b.Kind) {
		f.add("broker.kind", "there is no broker %q; %s", b.Kind, meant(b.Kind, BrokerKinds()))
		return
	}
	switch {
	case b.Stream == "":
	case b.Kind != "" && b.Kind != brokerNATS:
		f.add("broker.stream", "%s has no streams; leave it out", b.Kind)
	case len(b.Stream) > mostName || !goodStream.MatchString(b.Stream):
		f.add("broker.stream", "%q is no name of a stream; write what your service calls it, without spaces, dots, wildcards and slashes", b.Stream)
	}
	for i, topic := range b.Topics {
		key := fmt.Sprintf("broker.topics[%d]", i)
		switch {
		case b.Kind == brokerRabbitMQ:
			checkAMQPName(key, topic, "an exchange", f)
		case b.Kind == brokerKafka:
			if text(f, key, topic, "a topic") && (len(topic) > mostTopic || !goodTopic.MatchString(topic)) {
				f.add(key, `%q is no topic of Kafka; write up to 249 letters, digits, dots, dashes and underscores, "*" for any number of them`, topic)
			}
		case b.Kind == brokerSQS:
			if text(f, key, topic, "a queue") && (len(topic) > mostQueue || !goodQueue.MatchString(topic)) {
				f.add(key, `%q is no queue of SQS; write up to 80 letters, digits, dashes and underscores, "*" for any number of them, and .fifo at the end of a FIFO queue`, topic)
			}
		case text(f, key, topic, "a subject") && !goodSubject(topic):
			f.add(key, `%q is no NATS subject; write names with dots between them, "*" for one name, ">" at the end for the rest`, topic)
		}
	}
	for i, queue := range b.Queues {
		checkAMQPName(fmt.Sprintf("broker.queues[%d]", i), queue, "a queue", f)
	}
	for name, queue := range b.QueuesAs {
		key := "broker.queues." + name
		checkAMQPName(key, name, "a queue", f)
		if slices.Contains(b.Queues, name) {
			f.add(key, "it is among the queues twice; leave one out")
		}
		checkQueue(key, queue, f)
	}
}

// The types of a queue. A stream is none here: its readers say where they begin.
const (
	queueClassic = "classic"
	QueueQuorum  = "quorum"
)

// QueueTypes are the types of queue that a manifest can name.
func QueueTypes() []string { return []string{queueClassic, QueueQuorum} }

// mostDeliveries is the highest limit of deliveries; whoever wants none writes a high one.
const mostDeliveries = 1_000_000

func checkQueue(key string, q Queue, f *findings) {
	limit := key + ".delivery-limit"
	switch {
	case q.Type != "" && !slices.Contains(QueueTypes(), q.Type):
		f.add(key, "there is no type of queue %q here; %s", q.Type, meant(q.Type, QueueTypes()))
	case q.DeliveryLimit == 0 && !f.written(limit):
	case q.Type != QueueQuorum:
		f.add(limit, "only a quorum queue has one; write {type: quorum, delivery-limit: %d}, or leave it out", q.DeliveryLimit)
	case q.DeliveryLimit < 1 || q.DeliveryLimit > mostDeliveries:
		f.add(limit, "%d is out of range; write 1 to %d, or leave it out for RabbitMQ's own limit", q.DeliveryLimit, mostDeliveries)
	}
}

// checkAMQPName checks what is to be declared on a RabbitMQ.
func checkAMQPName(key, name, what string, f *findings) {
	switch {
	case !text(f, key, name, "the name of "+what):
	case len(name) > mostName:
		f.add(key, "the name is longer than %d bytes, which is the most that AMQP allows", mostName)
	case strings.HasPrefix(name, "amq."):
		f.add(key, "%q is RabbitMQ's own: names that begin with amq. cannot be declared; leave it out, it is there", name)
	}
}

// goodSubject follows https://docs.nats.io/nats-concepts/subjects.
func goodSubject(s string) bool {
	names := strings.Split(s, ".")
	for i, name := range names {
		switch {
		case name == "", strings.ContainsAny(name, " \t\r\n\x00"):
			return false
		case name == ">" && i < len(names)-1:
			return false
		case len(name) > 1 && strings.ContainsAny(name, "*>"):
			return false
		}
	}
	return true
}
