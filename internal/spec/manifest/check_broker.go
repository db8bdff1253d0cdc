package manifest

import (
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// streamNamePattern matches a valid JetStream stream name (see
// https://docs.nats.io/nats-concepts/jetstream/streams). The name's length is checked separately. With a length
// limit, the pattern would take a millisecond to compile, and every process compiles it at startup.
var streamNamePattern = lazyregexp.New(`^[^\s.*>/\\]+$`)

const maxStreamNameLength = 255

// BrokerKinds returns the kinds of broker that a manifest can name.
func BrokerKinds() []string { return brokers.Kinds() }

// ExchangeTypes returns the RabbitMQ exchange types that a manifest can name.
func ExchangeTypes() []string { return []string{"topic", "fanout", "headers", "direct"} }

// deduplicationScopes returns the valid values of the attribute DeduplicationScope of an SQS FIFO queue.
func deduplicationScopes() []string { return []string{"queue", "messageGroup"} }

func checkDeduplicationScope(b Broker, f *problemList) {
	const key = "broker.deduplication-scope"
	isNamedFIFOQueue := func(topic string) bool { return strings.HasSuffix(topic, ".fifo") && !strings.Contains(topic, "*") }
	switch scope := b.DeduplicationScope; {
	case scope == "":
	case !slices.Contains(deduplicationScopes(), scope):
		f.add(key, "there is no scope %q; %s", scope, yamlfile.SuggestName(scope, deduplicationScopes()))
	case !brokers.Of(b.Kind).HasFIFOQueues || !slices.ContainsFunc(b.Topics, isNamedFIFOQueue):
		f.add(key, "only an SQS FIFO queue has a deduplication scope; name such a queue in topics, for example orders.fifo, or leave this key out")
	}
}

func checkStreamName(key, name string, broker brokers.Descriptor, f *problemList) {
	switch {
	case name == "":
	case !broker.HasStreams:
		f.add(key, "%s has no streams; leave it out", broker.Kind)
	case len(name) > maxStreamNameLength || !streamNamePattern.MatchString(name):
		f.add(key, "%q is not a valid stream name; write the name that your service uses, without spaces, dots, wildcards and slashes", name)
	}
}

func checkBroker(b Broker, f *problemList) {
	checkDeduplicationScope(b, f)
	if b.ExchangeType != "" && !slices.Contains(ExchangeTypes(), b.ExchangeType) {
		f.add("broker.exchange-type", "there is no exchange type %q here; %s", b.ExchangeType, yamlfile.SuggestName(b.ExchangeType, ExchangeTypes()))
	}
	if b.Kind != "" && !slices.Contains(BrokerKinds(), b.Kind) {
		f.add("broker.kind", "there is no broker %q; %s", b.Kind, yamlfile.SuggestName(b.Kind, BrokerKinds()))
		return
	}
	broker := brokers.Of(b.Kind)
	checkStreamName("broker.stream", b.Stream, broker, f)
	checkStreamName("broker.existing-stream", b.ExistingStream, broker, f)
	if b.Stream != "" && b.ExistingStream != "" {
		f.add("broker.existing-stream", "a trial has one stream; write stream if your service creates it, and existing-stream if it expects it")
	}
	for i, topic := range b.Topics {
		checkTopicOrQueueName(fmt.Sprintf("broker.topics[%d]", i), topic, broker.WordForTopic, broker.CheckTopic, f)
	}
	for i, queue := range b.Queues {
		checkTopicOrQueueName(fmt.Sprintf("broker.queues[%d]", i), queue, "the name of a queue", brokers.CheckAMQPName, f)
	}
	for name, queue := range b.QueuesAs {
		key := "broker.queues." + name
		checkTopicOrQueueName(key, name, "the name of a queue", brokers.CheckAMQPName, f)
		if slices.Contains(b.Queues, name) {
			f.add(key, "the queue is listed twice; leave one out")
		}
		checkQueue(key, queue, f)
	}
}

func checkAnswer(t Target, f *problemList) {
	const key = "broker.answer"
	switch a := t.Broker.Answer; {
	case a == Answer{}:
	case !brokers.Of(t.Broker.Kind).IsWebEndpoint:
		f.add(key, "only an HTTP endpoint has an answer to set; write kind: http, or leave this key out")
	case t.Consumer != nil:
		f.add(key, "your consumer answers the requests; leave this key out")
	case a.Service != "":
		checkMock(t, f)
	case a.Status != 0 && a.Status/100 != 2:
		f.add(key+".status", "%d does not accept an event; write 200 to 299, and let the fault refuse send the errors", a.Status)
	case a.Status == http.StatusNoContent && a.Body != "":
		f.add(key+".body", "the status 204 has no body; leave one of them out")
	}
}

func checkDeadLetters(t Target, f *problemList) {
	const key = "limits.dead-letters"
	switch {
	case t.Limits.DeadLetters == "":
	case !HasOwnConsumer(t.Manifest):
		f.add(key, "only a consumer of your own parks events; for a sender that gives up, write limits.gives-up")
	case !brokers.Of(t.Broker.Kind).HasDeadLetters:
		names := brokers.DisplayNames(func(d brokers.Descriptor) bool { return d.HasDeadLetters })
		f.add(key, "outboxtest reads dead letters only from %s and %s; leave the key out", strings.Join(names[:len(names)-1], ", "), names[len(names)-1])
	}
}

// claimsWithoutBroker returns the claims that need no message to be judged.
func claimsWithoutBroker() []string { return []string{"survives-silent-connections", "wal-is-bounded"} }

func checkNothingNeedsBroker(t Target, f *problemList) {
	if HasOwnConsumer(t.Manifest) {
		f.add(consumersKey(t.Manifest), "there is no consumer without a broker; the process that runs the handlers is the relay, and their effects go under handlers")
	}
	if !reflect.ValueOf(t.Event).IsZero() {
		f.add("event", "there is no message to read without a broker; leave the key out")
	}
	if t.Limits.GivesUp != "" {
		f.add("limits.gives-up", "outboxtest cannot see which order a handler has failed for, so it could not check the query; leave the key out")
	}
	for i, claim := range t.Claims {
		if slices.Contains(ClaimNames(), claim) && !slices.Contains(claimsWithoutBroker(), claim) {
			f.add(fmt.Sprintf("claims[%d]", i), "%s is judged by the messages to a broker, and there is none; leave the claim out", claim)
		}
	}
	namesBroker := func(text string) bool {
		return templateDependsOn(text, nil, func(a *Addresses, w string) {
			a.Broker, a.Topic, a.Stream = BrokerAddress{URL: w, Addr: w, Host: w, Port: w, User: w, Password: w}, w, w
		})
	}
	forEachProcess(t, func(key string, p Process) {
		if slices.ContainsFunc(slices.Concat(p.Start, slices.Collect(maps.Values(p.Env)), slices.Collect(maps.Values(p.Files))), namesBroker) {
			f.add(key, "a template names the broker, its topic or its stream, and there is no broker; leave that template out")
		}
	})
}

// These constants are the supported types of RabbitMQ queue. Stream queues are not supported, because their
// consumers choose where to start reading.
const (
	queueClassic = "classic"
	QueueQuorum  = "quorum"
)

// QueueTypes returns the queue types that a manifest can name.
func QueueTypes() []string { return []string{queueClassic, QueueQuorum} }

// maxDeliveryLimit is the largest allowed value of a quorum queue's delivery-limit. A user who wants unlimited
// redeliveries writes a large number.
const maxDeliveryLimit = 1_000_000

func checkQueue(key string, q Queue, f *problemList) {
	limit := key + ".delivery-limit"
	switch {
	case q.Type != "" && !slices.Contains(QueueTypes(), q.Type):
		f.add(key, "there is no type of queue %q here; %s", q.Type, yamlfile.SuggestName(q.Type, QueueTypes()))
	case q.DeliveryLimit == 0 && !f.isKeyInFile(limit):
	case q.Type != QueueQuorum:
		f.add(limit, "only a quorum queue has a delivery limit; write {type: quorum, delivery-limit: %d}, or leave it out", q.DeliveryLimit)
	case q.DeliveryLimit < 1 || q.DeliveryLimit > maxDeliveryLimit:
		f.add(limit, "%d is out of range; write 1 to %d, or leave it out for RabbitMQ's own limit", q.DeliveryLimit, maxDeliveryLimit)
	}
}

// checkTopicOrQueueName checks that a name follows the broker's naming rules for a topic or a queue.
func checkTopicOrQueueName(key, name, what string, check func(string) error, f *problemList) {
	if !requireNonBlank(f, key, name, what) {
		return
	}
	if err := check(name); err != nil {
		f.add(key, "%v", err)
	}
}
