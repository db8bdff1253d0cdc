package rabbitbroker

import (
	"maps"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
)

const routedQueuesHeader = "routed_queues"

// parseTrace rebuilds the original message from a RabbitMQ trace message. For a publish it also returns the queues
// that the message was routed to. The trace message has the original body, and carries the route and the
// properties as headers (rabbit_trace.erl, tap_in and msg_to_table).
func parseTrace(d amqp.Delivery) (m broker.Message, queues []any) {
	exchange, _ := d.Headers["exchange_name"].(string)
	keys, _ := d.Headers["routing_keys"].([]any)
	properties, _ := d.Headers["properties"].(amqp.Table)
	queues, _ = d.Headers[routedQueuesHeader].([]any)
	m = broker.Message{Topic: exchange, Header: headerOf(properties), Data: d.Body}
	if len(keys) > 0 { // the first key is the sender's, and the others come from the CC header
		m.Key, _ = keys[0].(string)
	}
	if exchange == "" {
		m.Topic = m.Key // on the default exchange the key is the queue's name
	}
	return m, queues
}

// headerOf converts the properties in a trace message to the header of the original message.
func headerOf(properties amqp.Table) map[string][]string {
	own, _ := properties["headers"].(amqp.Table)
	rest := maps.Clone(properties)
	delete(rest, "headers")
	if seconds, ok := rest["timestamp"].(int32); ok {
		rest["timestamp"] = time.Unix(int64(uint32(seconds)), 0) // a trace message keeps only 32 bits of each number
	}
	return mergeIntoHeader(rest, own)
}
