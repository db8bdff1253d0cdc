package diagnosis

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

func TestSubscriptionAdviceFitsTheBroker(t *testing.T) {
	words := map[brokers.Kind]string{brokers.NATS: "JetStream", brokers.RabbitMQ: "exchange", brokers.Kafka: "consumer group", brokers.SQS: "a queue of its own", brokers.Redis: "database number"}
	for _, broker := range brokers.All() {
		if broker.IsFinal { // nobody subscribes
			continue
		}
		for kind, word := range words {
			if advice := subscriptionAdvice(broker); strings.Contains(advice, word) != (kind == broker.Kind) {
				t.Errorf("%s, looking for %q: %s", broker.Kind, word, advice)
			}
		}
	}
}
