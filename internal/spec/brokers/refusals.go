package brokers

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Answers is a set of flags that says in which ways the broker can answer one publish. A publish without any flag
// cannot be refused. Histories store the number, so the values must not change.
type Answers uint8

// These are the flags of [Answers].
const (
	// Acknowledged means that the client waits for the broker's answer to this message.
	Acknowledged Answers = 1 << iota
	// AtCommit means that the message is part of a RabbitMQ transaction, whose commit is answered.
	AtCommit
	// IfUnroutable means that the client has asked to be told if no queue or stream receives the message.
	IfUnroutable
	// AsBatchEntry means that the message is an entry of an SQS batch, and has a result of its own.
	AsBatchEntry
)

// These are the refusals of NATS, RabbitMQ and SQS. Kafka's refusals have the names of its error codes.
const (
	APIError      faults.Refusal = "api-error"
	NoResponders  faults.Refusal = "no-responders"
	TooLarge      faults.Refusal = "too-large"
	Nack          faults.Refusal = "nack"
	Return        faults.Refusal = "return"
	ChannelClosed faults.Refusal = "channel-closed"
	Blocked       faults.Refusal = "blocked"
	Throttling    faults.Refusal = "throttling"
	BatchEntry    faults.Refusal = "batch-entry"
)

// These are the refusals of an HTTP endpoint. All but SlowAnswer have the name of their status.
const (
	BadRequest          faults.Refusal = "400"
	ContentTooLarge     faults.Refusal = "413"
	TooManyRequests     faults.Refusal = "429"
	InternalServerError faults.Refusal = "500"
	ServiceUnavailable  faults.Refusal = "503"
	SlowAnswer          faults.Refusal = "slow"
)

// Refusal describes one error with which a broker can answer a publish.
type Refusal struct {
	Name faults.Refusal
	// About says in one line what the error means.
	About string
	// IsStored is true if the message reaches the broker all the same.
	IsStored bool
	// DefaultTime is how long the refusal lasts if the fault does not say. If it is 0, one publish is refused.
	DefaultTime time.Duration
	// RetryAfter is how long the answer tells the client to wait before it tries again.
	RetryAfter time.Duration
	// AnswerDelay is how long the server keeps back its answer, unless the client hangs up first.
	AnswerDelay time.Duration

	needs requirement
}

// requirement says which publishes a refusal applies to.
type requirement struct {
	anyOf Answers
	text  string
}

// Refusal returns the broker's refusal with the given name. For an unknown name, the error lists the valid ones.
func (d Descriptor) Refusal(name faults.Refusal) (Refusal, error) {
	all := d.Refusals()
	if i := slices.IndexFunc(all, func(r Refusal) bool { return r.Name == name }); i >= 0 {
		return all[i], nil
	}
	names := make([]string, len(all))
	for i, r := range all {
		names[i] = string(r.Name)
	}
	return Refusal{}, fmt.Errorf("with: %s does not refuse a publish with %q: use one of %s", d.DisplayName, name, strings.Join(names, ", "))
}

// CheckRefusable returns the reason why the broker cannot give the named error for a publish, or nil if it can.
func (d Descriptor) CheckRefusable(name faults.Refusal, publish Answers) error {
	r, err := d.Refusal(name)
	if err == nil && publish&r.needs.anyOf == 0 {
		return fmt.Errorf("%s can answer with %s only %s", d.DisplayName, name, r.needs.text)
	}
	return err
}

// CanRefuse reports whether the broker can give the named error for a publish.
func (d Descriptor) CanRefuse(name faults.Refusal, publish Answers) bool {
	return d.CheckRefusable(name, publish) == nil
}

// CheckFault returns an error if the fault asks this broker for a refusal that the broker does not have.
func (d Descriptor) CheckFault(f faults.Fault) error {
	if !isBrokerRefusal(f) {
		return nil
	}
	r, err := d.Refusal(f.With)
	if err == nil && r.DefaultTime > 0 && f.Lasts != "" {
		return fmt.Errorf("for: %s must end, because the client gets no answer until then: give a time, such as for %v", f.With, r.DefaultTime)
	}
	return err
}

// WithDefaultTime gives a refusal its [Refusal.DefaultTime], unless it has a duration. Other faults stay as they are.
func (d Descriptor) WithDefaultTime(f faults.Fault) faults.Fault {
	if isBrokerRefusal(f) && f.DurationText() == "" {
		r, _ := d.Refusal(f.With) // an unknown refusal has no default time
		f.For = r.DefaultTime
	}
	return f
}

func isBrokerRefusal(f faults.Fault) bool {
	return f.Do == faults.Refuse && f.At != nil && f.At.Link.Server == faults.Broker
}

func natsRefusals() []Refusal {
	acknowledged := requirement{Acknowledged, "a JetStream publish that waits for its acknowledgement and is not part of a batch"}
	return []Refusal{
		{Name: APIError, needs: acknowledged, About: "JetStream answers with the error 10023, insufficient resources"},
		{Name: NoResponders, About: "The server answers with the status 503, as it does while the stream has no leader",
			needs: requirement{IfUnroutable, acknowledged.text + ", from a client that has set no_responders"}},
		{Name: TooLarge, needs: acknowledged, About: "JetStream answers with the error 10054, because the message exceeds the stream's limit"},
	}
}

func rabbitMQRefusals() []Refusal {
	awaited := requirement{Acknowledged | AtCommit, "a publish on a channel with confirms or in a transaction"}
	return []Refusal{
		{Name: Nack, needs: requirement{Acknowledged, "a publish on a channel with confirms"}, About: "The broker answers with basic.nack, as it does if a queue is full"},
		{Name: Return, needs: requirement{IfUnroutable, "a mandatory publish outside a transaction"}, About: "The broker sends the message back with 312 NO_ROUTE, and then confirms it"},
		{Name: ChannelClosed, needs: awaited, About: "The broker closes the channel with 404 NOT_FOUND, as it does while the exchange is missing"},
		{Name: Blocked, needs: awaited, IsStored: true, DefaultTime: time.Second, About: "The broker sends connection.blocked and reads nothing more until the fault ends, as in a memory alarm"},
		{Name: TooLarge, needs: awaited, About: "The broker closes the channel with 406 PRECONDITION_FAILED, because the message exceeds its limit"},
	}
}

func sqsRefusals() []Refusal {
	sent := requirement{Acknowledged, "SendMessage and SendMessageBatch"}
	return []Refusal{
		{Name: Throttling, needs: sent, About: "The whole request fails with RequestThrottled"},
		{Name: BatchEntry, needs: requirement{AsBatchEntry, "an entry of SendMessageBatch"}, About: "The request succeeds, but one entry fails with InternalError"},
		{Name: TooLarge, needs: sent, About: "The message, or its entry in a batch, fails with InvalidParameterValue, because it exceeds the queue's limit"},
	}
}

// httpRefusals leaves out 410, which asks a sender to switch the endpoint off, and so is no passing error.
func httpRefusals() []Refusal {
	sent := requirement{Acknowledged, "a request that carries an event"}
	return []Refusal{
		{Name: ServiceUnavailable, needs: sent, About: "The endpoint answers with 503 Service Unavailable, as a load balancer does during a deployment"},
		{Name: InternalServerError, needs: sent, About: "The endpoint answers with 500 Internal Server Error"},
		{Name: TooManyRequests, needs: sent, RetryAfter: time.Second, About: "The endpoint answers with 429 Too Many Requests and `Retry-After: 1`"},
		// The delay outlasts a timeout of 30 seconds, which is the longest usual one.
		{Name: SlowAnswer, needs: sent, IsStored: true, AnswerDelay: 35 * time.Second, About: "The endpoint accepts the request, but answers only after 35 seconds, if the sender still waits"},
		{Name: BadRequest, needs: sent, About: "The endpoint answers with 400 Bad Request, because it cannot use the event"},
		{Name: ContentTooLarge, needs: sent, About: "The endpoint answers with 413, because the body exceeds its limit"},
	}
}

// kafkaRefusals lists the error codes that a producer can get. DUPLICATE_SEQUENCE_NUMBER is left out, because it
// tells the client that the records are stored.
func kafkaRefusals() []Refusal {
	all := []Refusal{
		{Name: "NOT_ENOUGH_REPLICAS", About: "Retriable. Too few replicas are in sync"},
		{Name: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", IsStored: true, About: "Retriable. The leader has the records, but too few replicas are in sync"},
		{Name: "REQUEST_TIMED_OUT", IsStored: true, About: "Retriable. The leader has the records, but the replicas did not answer in time"},
		{Name: "NOT_LEADER_OR_FOLLOWER", About: "Retriable. The partition has another leader"},
		{Name: "LEADER_NOT_AVAILABLE", About: "Retriable. The partition has no leader"},
		{Name: "BROKER_NOT_AVAILABLE", About: "Retriable for some clients. The broker is not available"},
		{Name: "REPLICA_NOT_AVAILABLE", About: "Retriable. The partition is being moved"},
		{Name: "FENCED_LEADER_EPOCH", About: "Retriable. The client knows an older leader"},
		{Name: "UNKNOWN_LEADER_EPOCH", About: "Retriable. The broker has not heard of the new leader"},
		{Name: "UNKNOWN_TOPIC_OR_PARTITION", About: "Retriable. The broker does not know the partition"},
		{Name: "UNKNOWN_TOPIC_ID", About: "Retriable. The broker does not know the topic's id"},
		{Name: "KAFKA_STORAGE_ERROR", About: "Retriable. The partition's disk has failed"},
		{Name: "NETWORK_EXCEPTION", About: "Retriable. The broker lost a connection to another broker"},
		{Name: "CORRUPT_MESSAGE", About: "Retriable. The batch's checksum is wrong"},
		{Name: "THROTTLING_QUOTA_EXCEEDED", About: "Retriable. The client is over its quota"},
		{Name: "CONCURRENT_TRANSACTIONS", About: "Retriable. The producer's previous transaction has not ended"},
		{Name: "UNKNOWN_SERVER_ERROR", About: "Final. The broker met an unexpected exception"},
		{Name: "MESSAGE_TOO_LARGE", About: "Final. The batch exceeds the topic's limit"},
		{Name: "RECORD_LIST_TOO_LARGE", About: "Final. The batch exceeds the size of a segment"},
		{Name: "INVALID_RECORD", About: "Final. A record fails the broker's validation, and the answer says which"},
		{Name: "INVALID_TIMESTAMP", About: "Final. A record's time is out of range"},
		{Name: "INVALID_TOPIC_EXCEPTION", About: "Final. Clients may not write to the topic"},
		{Name: "INVALID_REQUIRED_ACKS", About: "Final. The broker does not accept the value of acks"},
		{Name: "INVALID_REQUEST", About: "Final. The broker takes the request for malformed"},
		{Name: "POLICY_VIOLATION", About: "Final. A policy of the cluster forbids the request"},
		{Name: "UNSUPPORTED_COMPRESSION_TYPE", About: "Final. The broker does not accept the compression"},
		{Name: "UNSUPPORTED_FOR_MESSAGE_FORMAT", About: "Final. The topic's format is too old for the batch"},
		{Name: "TOPIC_AUTHORIZATION_FAILED", About: "Final. The client may not write to the topic"},
		{Name: "CLUSTER_AUTHORIZATION_FAILED", About: "Final. The client may not write idempotently"},
		{Name: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", About: "Final. The client may not use its transactional id"},
		{Name: "OUT_OF_ORDER_SEQUENCE_NUMBER", About: "Final. The broker expects another sequence number"},
		{Name: "UNKNOWN_PRODUCER_ID", About: "Final. The broker has forgotten the producer"},
		{Name: "INVALID_PRODUCER_EPOCH", About: "Final. The broker knows a newer epoch of the producer"},
		{Name: "INVALID_PRODUCER_ID_MAPPING", About: "Final. The producer's transactional id has expired"},
		{Name: "PRODUCER_FENCED", About: "Final. Another producer has the same transactional id"},
		{Name: "INVALID_TXN_STATE", About: "Final. The partition is not part of an open transaction"},
		{Name: "TRANSACTION_ABORTABLE", About: "Final. The producer must abort its transaction"},
	}
	for i := range all {
		all[i].needs = requirement{Acknowledged, "a record that is not sent with acks=0"}
	}
	return all
}
