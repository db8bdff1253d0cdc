package history

import (
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// markAbortedPublishes marks the publishes in Kafka transactions that did not commit. The broker has
// acknowledged them, but no reader will see them.
func markAbortedPublishes(exchanges []*Exchange) {
	for i, x := range exchanges {
		if x.IsPublish() && x.Answer != nil && x.BrokerTransaction != "" {
			x.IsAborted = !mayHaveCommitted(x, exchanges[i+1:])
		}
	}
}

// mayHaveCommitted reports whether the publish's transaction may have committed. A commit request that got no
// answer may still have succeeded.
func mayHaveCommitted(publish *Exchange, later []*Exchange) bool {
	var nextProducer *Event // the answer to the next producer that starts with the same id
	for _, x := range later {
		switch {
		case x.BrokerTransaction != publish.BrokerTransaction || x.Request == nil:
		case x.Kind == label.KindKafkaInitProducer && !x.Refused() && nextProducer == nil:
			nextProducer = x.Answer
		case x.LinkName != publish.LinkName:
		case x.Kind == label.KindKafkaAbort:
			return false
		case x.Kind == label.KindKafkaCommit && !x.Refused():
			return nextProducer == nil || x.Request.Seq < nextProducer.Seq
		}
	}
	return false
}
