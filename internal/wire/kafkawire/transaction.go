package kafkawire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// endedTransactionalID returns the transactional id whose open transaction the request ends, or "" if there is none.
func endedTransactionalID(r kmsg.Request) string {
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

// clientSkipsBatch reports whether the client skips a batch, because the batch is a control batch or was aborted. Call it for
// each batch in order. The list gives only the start of each aborted transaction, and a later control batch marks
// its end.
func (a *abortedTransactions) clientSkipsBatch(b *kmsg.RecordBatch) bool {
	begun := func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == b.ProducerID && t.FirstOffset <= b.FirstOffset
	}
	if b.Attributes&controlBatchFlag != 0 {
		*a = slices.DeleteFunc(*a, begun)
		return true
	}
	return b.Attributes&transactionalFlag != 0 && slices.ContainsFunc(*a, begun)
}
