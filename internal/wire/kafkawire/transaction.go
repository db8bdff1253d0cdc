package kafkawire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// endedBy is the transactional id whose open transaction a request ends; empty for none.
func endedBy(r kmsg.Request) string {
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

// aborted are the aborted transactions that reach into what a fetch brings of a partition. The
// broker lists them only for a client that reads what is committed.
type aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction

// hides reports whether the client keeps a batch from its application. It has to be asked of each
// batch in turn: the list tells where a transaction begins, and its marker in the log where it ends.
func (a *aborted) hides(b *kmsg.RecordBatch) bool {
	begun := func(t kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return t.ProducerID == b.ProducerID && t.FirstOffset <= b.FirstOffset
	}
	if b.Attributes&control != 0 {
		*a = slices.DeleteFunc(*a, begun)
		return true
	}
	return b.Attributes&transactional != 0 && slices.ContainsFunc(*a, begun)
}
