package trial

import (
	"maps"
	"net/url"
	"slices"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/roles"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/wire/amqpwire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/kafkawire"
	"github.com/outboxtest/outboxtest/internal/wire/natswire"
	"github.com/outboxtest/outboxtest/internal/wire/sqswire"
)

// layout is what the broker has to hold before the roles of a trial start: what
// the manifest names, and a queue for the harness's own consumer.
func (j *Job) layout() broker.Layout {
	l := broker.Layout{Topics: j.Target.Broker.Topics, Stream: j.Target.Broker.Stream, ExchangeType: j.Target.Broker.ExchangeType, Queues: slices.Clone(j.Target.Broker.Queues)}
	l.DeduplicationScope = j.Target.Broker.DeduplicationScope
	if j.Target.Consumer == nil {
		l.Queues = append(l.Queues, roles.ConsumerName)
	}
	for _, name := range slices.Sorted(maps.Keys(j.Target.Broker.QueuesAs)) {
		l.Queues = append(l.Queues, name)
		if q := j.Target.Broker.QueuesAs[name]; q.Type == manifest.QueueQuorum {
			if l.Quorum == nil {
				l.Quorum = map[string]int{}
			}
			l.Quorum[name] = q.DeliveryLimit
		}
	}
	return l
}

// codec reads the broker's protocol on a connection.
func (j *Job) codec() func() frame.Conversation {
	switch kind := j.Stack.Broker.Kind(); kind {
	case broker.NATS:
		return j.natsCodec()
	case broker.RabbitMQ:
		return func() frame.Conversation { return amqpwire.New() }
	case broker.Kafka:
		return new(kafkawire.Link).Conversation
	case broker.SQS:
		return func() frame.Conversation { return sqswire.New() }
	default:
		return nil // the link is opaque, and the trial says so
	}
}

// natsCodec reads NATS, and logs in to a server of ours for clients that do not.
func (j *Job) natsCodec() func() frame.Conversation {
	address, err := url.Parse(j.Stack.Broker.URL())
	if err != nil || !j.Stack.Broker.Own() {
		return func() frame.Conversation { return natswire.New() }
	}
	password, _ := address.User.Password()
	return func() frame.Conversation { return natswire.NewLogin(address.User.Username(), password) }
}
