package brokerkey

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Proposal is the key broker that a target needs.
type Proposal struct {
	Broker manifest.Broker
	// Reasons say what was seen. There are none if the key need not change.
	Reasons []Reason
}

// Reason is one observation for which the key has to change.
type Reason struct {
	Role faults.Role
	// What is a sentence without a full stop.
	What string
	// IsRefusal means that the broker refused the role. Otherwise the role works, and the trial misses its messages.
	IsRefusal bool
}

// Fit returns the key with which the target's messages are stored and reach the consumer, given what the target did
// under the current key.
func (list Uses) Fit(current manifest.Broker) Proposal {
	f := &fitter{uses: list, Proposal: Proposal{Broker: current}}
	f.Broker.Topics, f.Broker.Queues = slices.Clone(current.Topics), slices.Clone(current.Queues)
	switch d := brokers.Of(current.Kind); {
	case d.HasStreams:
		f.fitStream()
	case d.HasExchanges:
		f.fitExchanges()
	default:
		f.fitTopics(d)
	}
	if reflect.DeepEqual(f.Broker, current) {
		return Proposal{Broker: current}
	}
	return f.Proposal
}

// fitter builds a [Proposal].
type fitter struct {
	uses Uses
	Proposal
}

func (f *fitter) explain(u Use, isRefusal bool, format string, args ...any) {
	r := Reason{u.Role, fmt.Sprintf("the %s %s", u.Role, fmt.Sprintf(format, args...)), isRefusal}
	if !slices.Contains(f.Reasons, r) {
		f.Reasons = append(f.Reasons, r)
	}
}

func (f *fitter) explainMissing(u Use, isRefusal bool) {
	f.explain(u, isRefusal, "asked for the %s %q, which does not exist", u.Kind, u.Name)
}

// fitTopics fits Kafka's topics or the queues of SQS. Without topics, a trial reads all that the target creates.
func (f *fitter) fitTopics(d brokers.Descriptor) {
	listed, published := slices.Clone(f.Broker.Topics), f.uses.with(frame.Published)
	for _, u := range f.uses.missing() {
		if !slices.Contains(listed, u.Name) && d.CheckTopic(u.Name) == nil {
			// Kafka creates a topic for a producer, so a consumer may only have asked too early.
			f.explainMissing(u, !d.HasConsumerGroups || !published.has(u.Name))
			f.Broker.Topics = lists.AppendNew(f.Broker.Topics, u.Name)
		}
	}
	// A Kafka client that creates an existing topic gets an error, so such a topic is read and not created.
	f.readPublished(listed, func(name string) bool { return d.HasConsumerGroups && f.uses.with(frame.Declared).has(name) })
}

// readPublished adds the destinations of the target's events to the topics, if there are any topics. The messages
// of a consumer are retries or dead letters, and no events.
func (f *fitter) readPublished(listed []string, isCreatedByTarget func(name string) bool) {
	if len(f.Broker.Topics) == 0 {
		return
	}
	events := f.uses.with(frame.Published).where(func(u Use) bool { return u.Role != faults.Consumer })
	for _, u := range events {
		if brokers.MatchesName(f.Broker.Topics, u.Name) {
			continue
		}
		if misspelt := f.findMisspeltTopic(u.Name); misspelt != "" {
			f.explain(u, false, "published to %q, and the trial reads only %s; nothing went to %q, which looks misspelt", u.Name, quoteAll(listed), misspelt)
			f.Broker.Topics = slices.DeleteFunc(f.Broker.Topics, func(topic string) bool { return topic == misspelt })
		} else if len(listed) > 0 {
			f.explain(u, false, "published to %q, and the trial reads only %s", u.Name, quoteAll(listed))
		}
		if isCreatedByTarget(u.Name) {
			f.Broker.Topics = append(f.Broker.Topics, u.Name+"*")
		} else {
			f.Broker.Topics = append(f.Broker.Topics, u.Name)
		}
	}
}

// findMisspeltTopic returns an unused topic that is nearly the given name, or "". A broker's topic is never taken for
// misspelt, because a consumer may need it. Nor is a name that differs only in its numbers, as shards and versions do.
func (f *fitter) findMisspeltTopic(name string) string {
	if !brokers.Of(f.Broker.Kind).IsFinal {
		return ""
	}
	withoutDigits := func(text string) string { return strings.Join(strings.FieldsFunc(text, unicode.IsDigit), "") }
	return yamlfile.ClosestName(name, slices.DeleteFunc(slices.Clone(f.Broker.Topics), func(topic string) bool {
		isUsed := slices.ContainsFunc(f.uses, func(u Use) bool { return brokers.MatchesName([]string{topic}, u.Name) })
		return isUsed || withoutDigits(topic) == withoutDigits(name)
	}))
}

// fitExchanges fits RabbitMQ's exchanges and queues.
func (f *fitter) fitExchanges() {
	b, listed := &f.Broker, slices.Clone(f.Broker.Topics)
	isListedQueue := func(name string) bool {
		_, hasSettings := b.QueuesAs[name]
		return hasSettings || slices.Contains(b.Queues, name)
	}
	for _, u := range f.uses.with(frame.Conflicted) {
		switch {
		case u.Kind == frame.Queue && slices.Contains(b.Queues, u.Name):
			b.Queues = slices.DeleteFunc(b.Queues, func(name string) bool { return name == u.Name })
		case u.Kind == frame.Exchange && slices.Contains(b.Topics, u.Name):
			b.Topics[slices.Index(b.Topics, u.Name)] += "*"
		case u.Kind == frame.Exchange && len(listed) == 0 && u.Name == brokers.DefaultExchange:
			b.Topics = lists.AppendNew(b.Topics, "*")
		default:
			continue // two of the target's own declarations disagree
		}
		f.explain(u, true, "declares the %s %q with other settings than outboxtest had created it with", u.Kind, u.Name)
	}
	consumerNeedsQueue := false
	for _, u := range f.uses.missing().where(func(u Use) bool { return brokers.CheckAMQPName(u.Name) == nil }) {
		switch {
		case u.Kind == frame.Exchange && !slices.Contains(listed, u.Name):
			b.Topics = lists.AppendNew(b.Topics, u.Name)
		case u.Kind == frame.Queue && !isListedQueue(u.Name):
			consumerNeedsQueue = consumerNeedsQueue || u.Role == faults.Consumer
			f.addQueue(u.Name)
		default:
			continue
		}
		f.explainMissing(u, true)
	}
	// Any topic takes the place of the default exchange. A listed queue gets only what is published to the topics.
	isCreatedByHarness := func(name string) bool {
		return name == brokers.DefaultExchange && !f.uses.with(frame.Declared).has(name)
	}
	if len(listed) == 0 && len(b.Topics) > 0 && f.uses.with(frame.Published).has(brokers.DefaultExchange) && isCreatedByHarness(brokers.DefaultExchange) {
		b.Topics = lists.AppendNew(b.Topics, brokers.DefaultExchange)
	}
	if declared := f.uses.with(frame.Declared).ofKind(frame.Exchange); consumerNeedsQueue && len(b.Topics) == 0 && len(declared) > 0 {
		b.Topics = []string{declared[0].Name + "*"}
	}
	f.readPublished(listed, func(string) bool { return true })
}

// addQueue adds a queue in the form that the key already has.
func (f *fitter) addQueue(name string) {
	if f.Broker.QueuesAs == nil {
		f.Broker.Queues = append(f.Broker.Queues, name)
		return
	}
	f.Broker.QueuesAs = maps.Clone(f.Broker.QueuesAs)
	f.Broker.QueuesAs[name] = manifest.Queue{}
}

func quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%q", name)
	}
	return strings.Join(quoted, ", ")
}
