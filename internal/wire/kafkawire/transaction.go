package kafkawire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// transactionEndedBy returns the transactional id whose open transaction the request ends, or "" if there is none.
func transactionEndedBy(r kmsg.Request) string {
	switch r := r.(type) {
	case *kmsg.EndTxnRequest:
		return r.TransactionalID
	case *kmsg.InitProducerIDRequest:
		if r.TransactionalID != nil {
			return *r.TransactionalID
		}
	}
	return ""
}

// abortedTransactions lists the aborted transactions in the fetched part of a partition. The broker lists them only for a
// client with the isolation level read_committed.
type abortedTransactions []kmsg.FetchResponseTopicPartitionAbortedTransaction

// hides reports whether the client hides a batch from its application. It must be called for each batch in order,
// because the list shows where a transaction begins and a marker in the log shows where it ends.
func (a *abortedTransactions) hides(b *kmsg.RecordBatch) bool {
	begun := func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == b.ProducerID && t.FirstOffset <= b.FirstOffset
	}
	if b.Attributes&control != 0 {
		*a = slices.DeleteFunc(*a, begun)
		return true
	}
	return b.Attributes&transactional != 0 && slices.ContainsFunc(*a, begun)
}
