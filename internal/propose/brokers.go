package propose

import (
	"fmt"
	"slices"
	"strings"
)

// The kinds of broker whose clients are read, as a manifest names them. A manifest
// without a kind means NATS.
const (
	natsKind   = "nats"
	rabbitKind = "rabbitmq"
	kafkaKind  = "kafka"
	sqsKind    = "sqs"
)

// supported is a broker that a proposal can be for.
type supported struct {
	kind, name string
	// sign names it in the text of a program.
	sign pattern
}

func supportedBrokers() []supported {
	return []supported{{natsKind, "NATS JetStream", natsSign}, {rabbitKind, "RabbitMQ", rabbitSign}, {kafkaKind, "Kafka", kafkaSign}, {sqsKind, "SQS", sqsSign}}
}

var (
	natsSign   = lazily(`(?i)\bnats\b|jetstream|nats://`)
	rabbitSign = lazily(`(?i)amqp|rabbit|\b(?:aio_?)?pika\b`)
	kafkaSign  = lazily(`(?i)kafka|sarama|franz-go`)
	sqsSign    = lazily(`(?i)sqs`)
)

// Brokers names the brokers that a service can publish to for a proposal, as a sentence does:
// with a word such as "and" before the last.
func Brokers(word string) string {
	var names []string
	for _, b := range supportedBrokers() {
		names = append(names, b.name)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " " + word + " " + names[last]
}

// brokerNamed is the kind of the broker that a word in lower case names, or the name of
// one that is not supported; empty where it names none.
func brokerNamed(word string) string {
	for _, b := range []struct{ mark, name string }{
		{"nats", natsKind}, {"kafka", kafkaKind}, {"redpanda", kafkaKind}, {"sarama", kafkaKind}, {"franz-go", kafkaKind},
		{"rabbit", rabbitKind}, {"amqp", rabbitKind}, {"pika", rabbitKind}, {"activemq", "ActiveMQ"}, {"artemis", "ActiveMQ"},
		{"pulsar", "Pulsar"}, {"mosquitto", "MQTT"}, {"mqtt", "MQTT"}, {"localstack", sqsKind}, {"elasticmq", sqsKind}, {"sqs", sqsKind}, {"pubsub", "Pub/Sub"},
		{"servicebus", "Service Bus"}, {"eventhub", "Event Hubs"},
	} {
		if strings.Contains(word, b.mark) {
			return b.name
		}
	}
	return ""
}

// surveyBrokers finds the brokers that the folder names, in programs and around them.
func (p *Proposal) surveyBrokers(code []*source) {
	p.named = map[string]Place{}
	for _, b := range supportedBrokers() {
		if where, has := p.set.brokers[b.kind]; has {
			p.named[b.kind] = where
		} else if hits := find(code, b.sign()); len(hits) > 0 {
			p.named[b.kind] = hits[0].where()
		}
	}
	for _, name := range sortedKeys(p.set.brokers) {
		if _, is := p.named[name]; !is {
			p.others = append(p.others, fmt.Sprintf("%s (%s)", name, p.set.brokers[name]))
		}
	}
}

// OtherBrokers are the brokers without support that the folder names, each with its place,
// where nothing in it publishes to one of [Brokers].
func (p *Proposal) OtherBrokers() []string {
	if len(p.named) > 0 && p.absent[Relay] == "" {
		return nil
	}
	return slices.Clone(p.others)
}

// findBroker finds the kind of the broker: the one that the relay publishes to, or else the
// only one that the folder names.
func (p *Proposal) findBroker() {
	var kinds, places []string
	for _, c := range p.calls {
		if c.kind != "" && !slices.Contains(kinds, c.kind) {
			kinds = append(kinds, c.kind)
			places = append(places, fmt.Sprintf("%s publishes to it", c.where()))
		}
	}
	if len(kinds) == 0 {
		for _, kind := range sortedKeys(p.named) {
			kinds = append(kinds, kind)
			places = append(places, p.named[kind].String())
		}
	}
	switch len(kinds) {
	case 0:
		p.lacks(Broker, "nothing here names a broker")
	case 1:
		if kinds[0] != natsKind {
			p.m.Broker.Kind = kinds[0]
			p.found(Broker, places[0])
		}
	default:
		var both []string
		for i, kind := range kinds {
			both = append(both, fmt.Sprintf("%s (%s)", kind, places[i]))
		}
		p.lacks(Broker, "which broker the events go to: there are "+strings.Join(both, ", "))
	}
}

// Seen tells whether a part was found or set; what was not can be asked for.
func (p *Proposal) Seen(part Part) bool { return p.absent[part] == "" }

// renderBroker writes the key broker, where there is something to say.
func (p *Proposal) renderBroker(w *page) {
	b := p.m.Broker
	named := len(b.Topics)+len(p.Why(Topic)) > 0
	if b.Kind == rabbitKind {
		p.renderRabbit(w, named)
		return
	}
	what, keys := "subjects", ""
	if b.Kind != "" {
		what, keys = "topics", "kind: "+word(b.Kind)+", "
		if b.Kind == sqsKind {
			what = "queues"
		}
		w.section("The broker, which has fresh "+what+" for each trial.", p.Why(Broker)...)
	} else if named {
		w.line("")
	}
	switch {
	case named && b.Kind == sqsKind:
		w.comment(0, "The queues that are there before the service starts.")
	case named:
		w.comment(0, "The "+what+" that the service publishes to, as it cannot be told another one.")
	}
	w.comment(0, p.Why(Topic)...)
	if b.Stream != "" {
		keys += "stream: " + word(b.Stream) + ", "
	}
	switch {
	case len(b.Topics) > 0:
		w.line("broker: {%stopics: %s}", keys, list(b.Topics))
	case b.Kind != "":
		w.line("broker: {kind: %s}", word(b.Kind))
	case named:
		w.line("# broker: {%stopics: [orders.placed]}", keys)
	}
}

// renderRabbit writes the key broker for RabbitMQ. named: there is something to say of its exchanges.
func (p *Proposal) renderRabbit(w *page, named bool) {
	b := p.m.Broker
	w.section("The broker, which has a virtual host for each trial.", p.Why(Broker)...)
	w.line("broker:")
	w.line("  kind: %s", b.Kind)
	if named {
		w.comment(2, "The exchanges that the service publishes to, as it cannot be told another one. They are there before it starts, and durable.")
		w.comment(2, p.Why(Topic)...)
		if len(b.Topics) == 0 {
			w.line("  # topics: [orders]")
		}
	}
	w.list("topics", b.Topics)
	w.word("exchange-type", b.ExchangeType)
	if len(b.Queues) > 0 {
		w.comment(2, "The queues that are there in production before anything starts.")
		w.comment(2, p.queueNotes...)
	}
	w.list("queues", b.Queues)
}
