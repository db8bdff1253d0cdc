package label

// Kind says what an exchange does. Code that reads traffic asks for the kind, and leaves the text of a label to this
// package. Kinds are not stored anywhere, so their numbers may change.
type Kind uint8

// KindOther is the kind of every label that no code tells apart. That includes the idle variant of a label, unless its
// kind says otherwise.
const KindOther Kind = 0

// These kinds are used with every server, or with a broker.
const (
	KindConnect Kind = iota + 1
	KindPublish
	KindPublishOther // see [PublishOther]
	KindPull
	KindGet
	KindDeliver
	KindAck
	KindNack
	KindNak
	KindReject
	KindTerm
	KindBatchAck
	KindSubscribe
	KindFindConsumer // JetStream is asked to create a consumer, or to describe one
	KindJoinGroup
	KindQueueBind
	KindStreamCreate
	KindStreamChange // JetStream is asked to delete messages, or to change how long it keeps them
	KindAMQPCommit
	KindAMQPRollback
	KindKafkaCommit
	KindKafkaAbort
	KindKafkaInitProducer // it aborts any open transaction with the same transactional id

	// These kinds are used with PostgreSQL.

	KindBegin
	KindCommit   // of a transaction that was not idle
	KindRollback // of a transaction that was not idle
	KindRollbackTo
	KindXLogData
	KindStatus

	// The remaining kinds follow from the first words of the label. They include the idle variant, and a request in
	// which more statements follow.

	KindSelect
	KindInsert
	KindUpdate
	KindDelete
	KindMerge
	KindTruncate
	KindCopy
	KindListen
	KindStartReplication
	KindPrepareTransaction
	KindCommitPrepared
	KindRollbackPrepared
)

// Kind returns the kind of the exchange. It does not need the link, because no broker has a label in common with
// PostgreSQL that has a kind, except for [Connect].
func (l Label) Kind() Kind {
	switch l {
	case Connect:
		return KindConnect
	case Publish:
		return KindPublish
	case PublishOther:
		return KindPublishOther
	case Pull:
		return KindPull
	case Get:
		return KindGet
	case Deliver:
		return KindDeliver
	case Ack:
		return KindAck
	case Nack:
		return KindNack
	case Nak:
		return KindNak
	case Reject:
		return KindReject
	case Term:
		return KindTerm
	case BatchAck:
		return KindBatchAck
	case BasicConsume:
		return KindSubscribe
	case "api consumer.create", "api consumer.durable.create", "api consumer.info":
		return KindFindConsumer
	case "api join group":
		return KindJoinGroup
	case QueueBind:
		return KindQueueBind
	case StreamCreate:
		return KindStreamCreate
	case "api stream.msg.delete", "api stream.purge", "api stream.delete", "api stream.update":
		return KindStreamChange
	case TxCommit:
		return KindAMQPCommit
	case "tx.rollback":
		return KindAMQPRollback
	case "txn commit":
		return KindKafkaCommit
	case "txn abort":
		return KindKafkaAbort
	case "api init producer id":
		return KindKafkaInitProducer
	case Begin:
		return KindBegin
	case Commit:
		return KindCommit
	case Rollback:
		return KindRollback
	case RollbackTo:
		return KindRollbackTo
	case XLogData:
		return KindXLogData
	case Status:
		return KindStatus
	}
	return l.kindByFirstWords()
}

func (l Label) kindByFirstWords() Kind {
	switch l.verb() {
	case Select:
		return KindSelect
	case Insert:
		return KindInsert
	case Update:
		return KindUpdate
	case Delete:
		return KindDelete
	case Merge:
		return KindMerge
	case Truncate:
		return KindTruncate
	case "copy":
		return KindCopy
	case Listen:
		return KindListen
	case StartReplication:
		return KindStartReplication
	}
	switch {
	case l.hasPrefix(PrepareTransaction):
		return KindPrepareTransaction
	case l.hasPrefix(CommitPrepared):
		return KindCommitPrepared
	case l.hasPrefix(RollbackPrepared):
		return KindRollbackPrepared
	}
	return KindOther
}

// IsPublish reports whether the request publishes a message, which need not be an event.
func (k Kind) IsPublish() bool { return k == KindPublish || k == KindPublishOther }

// MayDeliver reports whether the exchange can bring a consumer a message, as a push or in its reply.
func (k Kind) MayDeliver() bool { return k == KindDeliver || k == KindGet }

// SettlesDelivery reports whether a consumer acknowledges a message, or hands it back to the broker.
func (k Kind) SettlesDelivery() bool {
	return k == KindAck || k == KindNack || k == KindNak || k == KindReject || k == KindTerm
}

// WritesRows reports whether the statement adds, changes or deletes single rows of its table.
func (k Kind) WritesRows() bool {
	return k == KindInsert || k == KindUpdate || k == KindDelete || k == KindMerge
}
