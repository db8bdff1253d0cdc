package facts

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// These labels name the requests that end a transaction at the broker.
const (
	kafkaCommit label.Label = "txn commit"
	kafkaAbort  label.Label = "txn abort"
	// kafkaInitProducer is the request that starts a Kafka producer. The request aborts any open transaction with
	// the same transactional id.
	kafkaInitProducer label.Label = "api init producer id"
	rabbitRollback    label.Label = "tx.rollback"
)

// markAbortedPublishes marks the publishes in Kafka transactions that did not commit. The broker has
// acknowledged them, but no reader will see them.
func markAbortedPublishes(exchanges []*Exchange) {
	for i, x := range exchanges {
		if x.IsPublish() && x.Answer != nil && x.brokerTransactionID != "" {
			x.isAborted = !mayHaveCommitted(x, exchanges[i+1:])
		}
	}
}

// mayHaveCommitted reports whether the publish's transaction may have committed. A commit request that got no
// answer may still have succeeded.
func mayHaveCommitted(publish *Exchange, later []*Exchange) bool {
	var nextProducer *history.Event // the answer to the next producer that starts with the same id
	for _, x := range later {
		switch {
		case x.brokerTransactionID != publish.brokerTransactionID || x.Request == nil:
		case x.Label == kafkaInitProducer && !x.Refused() && nextProducer == nil:
			nextProducer = x.Answer
		case x.Link != publish.Link:
		case x.Label == kafkaAbort:
			return false
		case x.Label == kafkaCommit && !x.Refused():
			return nextProducer == nil || x.Request.Seq < nextProducer.Seq
		}
	}
	return false
}

// uncommittedPublishNotes returns a note for each publish of the order that RabbitMQ discarded because the transaction
// did not commit. RabbitMQ confirms nothing inside a transaction, so these publishes have no answer.
func (p Publishes) uncommittedPublishNotes(order string) (notes []string) {
	for _, x := range p.traffic.PublishesOf(order) {
		if x.OneWay == nil || x.brokerTransactionID == "" {
			continue
		}
		why := "no tx.commit for it reached the broker"
		for _, end := range x.conn.exchanges {
			switch {
			case end.brokerTransactionID != x.brokerTransactionID || end.Request == nil:
			case end.Label == rabbitRollback:
				why = "the client rolled it back"
			case end.Label == label.TxCommit:
				why = ""
			}
		}
		if why != "" {
			notes = append(notes, fmt.Sprintf("%s was in a broker transaction that did not commit: %s", x.Name(), why))
		}
	}
	return notes
}
