// Package label defines the labels that have a special meaning to the harness. A label is the short name of a
// request, such as "publish" or "update outbox". The protocol decoders assign the labels, and scenarios use them
// to say where a fault fires.
//
// Only this package interprets the text of a label. Other code asks for the label's [Kind], or calls a method.
package label

import "strings"

// Label is the short name of a request with its reply, such as "update outbox". The suffix " idle" means that the
// request read and changed nothing.
type Label string

// These labels are used for every broker.
const (
	Connect Label = "connect"
	Publish Label = "publish"
	Pull    Label = "pull"    // a consumer asks for deliveries
	Deliver Label = "deliver" // the broker hands a message to a consumer
	Ack     Label = "ack"
	// PublishOther is the publish of a message that event.when leaves out, in a scenario that counts only events.
	PublishOther Label = "publish other"
)

// These labels are used only for some brokers.
const (
	Nack          Label = "nack"   // RabbitMQ and SQS: a consumer rejects a message
	Nak           Label = "nak"    // JetStream: a consumer asks for redelivery of a message
	Reject        Label = "reject" // RabbitMQ: a consumer rejects one message
	Term          Label = "term"   // JetStream: a consumer asks that a message is not delivered again
	BatchAck      Label = "batch ack"
	Get           Label = "get" // RabbitMQ: a consumer fetches one message with basic.get
	BasicConsume  Label = "basic.consume"
	ChannelOpen   Label = "channel.open"
	ConfirmSelect Label = "confirm.select"
	TxSelect      Label = "tx.select"
	TxCommit      Label = "tx.commit"
	QueueBind     Label = "queue.bind"
	StreamCreate  Label = "api stream.create"
)

// These labels are used for databases. In a full label, a table name follows verbs such as Select and Insert.
const (
	Begin              Label = "begin"
	Commit             Label = "commit"
	Rollback           Label = "rollback"
	RollbackTo         Label = "rollback to"
	Savepoint          Label = "savepoint"
	Release            Label = "release"
	PrepareTransaction Label = "prepare transaction"
	CommitPrepared     Label = "commit prepared"
	RollbackPrepared   Label = "rollback prepared"
	Sync               Label = "sync"
	Ping               Label = "ping" // MySQL: a client checks its connection
	Listen             Label = "listen"
	Select             Label = "select"
	Insert             Label = "insert"
	Update             Label = "update"
	Delete             Label = "delete"
	Merge              Label = "merge"
	Truncate           Label = "truncate"
	StartReplication   Label = "start_replication"
	XLogData           Label = "xlogdata" // a replication stream carries a change
	Status             Label = "status"   // a replication client confirms how far it has read the WAL
)

const idleSuffix = " idle"

// KindOf returns the kind of a stored label.
func KindOf(text string) Kind { return Label(text).Kind() }

// Of converts a string to a Label. Histories and fault points store their labels as strings.
func Of(text string) Label { return Label(text) }

// IsIdle reports whether the request read and changed nothing, like a poll that found no row.
func (l Label) IsIdle() bool { return strings.HasSuffix(string(l), idleSuffix) }

// WithoutIdle returns the label without the suffix " idle".
func (l Label) WithoutIdle() Label { return Label(strings.TrimSuffix(string(l), idleSuffix)) }

// WithIdle returns the label with the suffix " idle" added.
func (l Label) WithIdle() Label { return l + idleSuffix }

// verb returns the first word of the label, such as "update" for "update outbox".
func (l Label) verb() Label {
	verb, _, _ := strings.Cut(string(l), " ")
	return Label(verb)
}

func (l Label) hasPrefix(prefix Label) bool { return strings.HasPrefix(string(l), string(prefix)) }

func (l Label) contains(text string) bool { return strings.Contains(string(l), text) }

// WordsAfterVerb returns the words after the verb, such as "outbox" for "update outbox idle". It leaves out the idle
// suffix.
func (l Label) WordsAfterVerb() string {
	_, object, _ := strings.Cut(string(l.WithoutIdle()), " ")
	return object
}

// Statements returns the label of each statement in a request that has several, without the idle suffix.
func (l Label) Statements() (statements []Label) {
	for s := range strings.SplitSeq(string(l.WithoutIdle()), "; ") {
		statements = append(statements, Label(s))
	}
	return statements
}

// IsConnectionSetup reports whether the request only sets up its connection. Such a request changes nothing on the server
// that outlives the connection.
func (l Label) IsConnectionSetup() bool {
	switch l {
	case Connect, "set", "show", Listen, "unlisten", "discard", "deallocate", Pull, Begin,
		ChannelOpen, "channel.close", "connection.close", ConfirmSelect, TxSelect, "basic.qos", BasicConsume, "basic.cancel":
		return true
	}
	return strings.HasPrefix(string(l), "api ")
}

// LeavesNoTrace reports whether the server is sure to forget the exchange when its connection ends. The label does not show
// whether a select calls a function that writes.
func (l Label) LeavesNoTrace() bool {
	switch l {
	case "", Connect, Ping, "set", "show", Listen, Begin, Commit, Rollback, ChannelOpen, "channel.close", "connection.close", ConfirmSelect, TxSelect, "basic.qos":
		return true
	default:
		return l.IsIdle() || l.Kind() == KindSelect
	}
}

// IsConsumerGroupRequest reports whether a Kafka client joins or leaves its group, or asks about it.
func (l Label) IsConsumerGroupRequest() bool { return strings.HasSuffix(string(l), " group") }

// IsOfSubscriber reports whether only a client that receives messages has this exchange with a broker.
func (l Label) IsOfSubscriber() bool {
	switch kind := l.WithoutIdle().Kind(); kind {
	case KindPull, KindGet, KindDeliver, KindSubscribe, KindFindConsumer:
		return true
	default:
		return kind.SettlesDelivery() || l.IsConsumerGroupRequest()
	}
}
