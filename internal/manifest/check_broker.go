package manifest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/manifest/yamlfile"
)

// streamPattern follows https://docs.nats.io/nats-concepts/jetstream/streams. The length is checked
// separately, because a large repetition count would slow the start of every process by a millisecond.
var streamPattern = regexp.MustCompile(`^[^\s.*>/\\]+$`)

const maxStreamName = 255

// BrokerKinds returns the kinds of broker that a manifest can name.
func BrokerKinds() []string { return brokers.Kinds() }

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
		f.add(key, "there is no scope %q; %s", scope, yamlfile.Suggest(scope, deduplicationScopes()))
	case !brokers.Of(b.Kind).HasFIFOQueues || !slices.ContainsFunc(b.Topics, made):
		f.add(key, "only a FIFO queue of SQS has one; name it in topics, as orders.fifo, or leave this out")
	}
}

func checkBroker(b Broker, f *findings) {
	checkScope(b, f)
	if b.ExchangeType != "" && !slices.Contains(ExchangeTypes(), b.ExchangeType) {
		f.add("broker.exchange-type", "there is no exchange type %q here; %s", b.ExchangeType, yamlfile.Suggest(b.ExchangeType, ExchangeTypes()))
	}
	if b.Kind != "" && !slices.Contains(BrokerKinds(), b.Kind) {
		f.add("broker.kind", "there is no broker %q; %s", b.Kind, yamlfile.Suggest(b.Kind, BrokerKinds()))
		return
	}
	broker := brokers.Of(b.Kind)
	switch {
	case b.Stream == "":
	case !broker.HasStreams:
		f.add("broker.stream", "%s has no streams; leave it out", b.Kind)
	case len(b.Stream) > maxStreamName || !streamPattern.MatchString(b.Stream):
		f.add("broker.stream", "%q is no name of a stream; write what your service calls it, without spaces, dots, wildcards and slashes", b.Stream)
	}
	for i, topic := range b.Topics {
		checkName(fmt.Sprintf("broker.topics[%d]", i), topic, broker.TopicNoun, broker.CheckTopic, f)
	}
	for i, queue := range b.Queues {
		checkName(fmt.Sprintf("broker.queues[%d]", i), queue, "the name of a queue", brokers.CheckAMQPName, f)
	}
	for name, queue := range b.QueuesAs {
		key := "broker.queues." + name
		checkName(key, name, "the name of a queue", brokers.CheckAMQPName, f)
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
		f.add(key, "there is no type of queue %q here; %s", q.Type, yamlfile.Suggest(q.Type, QueueTypes()))
	case q.DeliveryLimit == 0 && !f.written(limit):
	case q.Type != QueueQuorum:
		f.add(limit, "only a quorum queue has one; write {type: quorum, delivery-limit: %d}, or leave it out", q.DeliveryLimit)
	case q.DeliveryLimit < 1 || q.DeliveryLimit > mostDeliveries:
		f.add(limit, "%d is out of range; write 1 to %d, or leave it out for RabbitMQ's own limit", q.DeliveryLimit, mostDeliveries)
	}
}

// checkName checks the name of a topic or a queue by the broker's own rule.
func checkName(key, name, what string, check func(string) error, f *findings) {
	if !text(f, key, name, what) {
		return
	}
	if err := check(name); err != nil {
		f.add(key, "%v", err)
	}
}
