package brokers

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Kafka is a Kafka broker. Its refusals have the names of its error codes.
const Kafka Kind = "kafka"

const maxKafkaTopicLength = 249

// kafkaTopicPattern does not check the length. A pattern with a count such as {1,249} is slow to compile, and would add a
// millisecond to the start of every process.
var kafkaTopicPattern = regexp.MustCompile(`^[A-Za-z0-9._*-]+$`)

func kafkaDescriptor() Descriptor {
	return Descriptor{
		Kind: Kafka, DisplayName: "Kafka", ServerURLScheme: "kafka", ClientURLScheme: "kafka", DefaultPort: "9092", DefaultImage: "apache/kafka:4.1.1",
		WordForTopic: "a topic", CheckTopic: checkKafkaTopic,
		HasConsumerGroups: true, HasDeadLetters: true, HasKafkaConnect: true,
		AutoCommitInterval: 5 * time.Second, // auto.commit.interval.ms
		DefaultRefusals:    []faults.Refusal{"NOT_ENOUGH_REPLICAS", "UNKNOWN_SERVER_ERROR"},
		// Clients answer MESSAGE_TOO_LARGE by splitting the batch by its size, which never ends for small records.
		PoisonRefusal: "INVALID_RECORD", Refusals: kafkaRefusals,
		Compose: Compose{
			Images: []string{"kafka", "kafka-native", "cp-kafka", "cp-server", "redpanda"}, Port: "9092", EnvNameHints: []string{"KAFKA"},
		},
		Opening: Opening{Matches: isKafkaRequest},
		Hints: Hints{
			Libraries: `kafka|sarama|franz-go`, Names: `KAFKA|BOOTSTRAP_?SERVER`, Addresses: `^(?i:kafka|plaintext)://|^[\w.-]+:[12]?909[2-4]\b`,
			SpringVariables: "SPRING_KAFKA_BOOTSTRAPSERVERS", HasNoLogin: true,
			Variables: []Variable{
				{Value: `^(\w+)://`, Template: "${1}://{{.Broker.Addr}}"},
				{Name: AddressName, Template: "{{.Broker.Host}}:{{.Broker.Port}}"},
			},
		},
	}
}

func isKafkaRequest(p []byte) (matches, isDecided bool) {
	const (
		headerBytes = 14 // the length, the API's key and version, the correlation id, and the length of the client's id
		maxKey      = 127
		maxVersion  = 31
	)
	if len(p) > 0 && p[0] != 0 {
		return false, true
	}
	if len(p) < 8 {
		return false, false
	}
	length, key, version := int(binary.BigEndian.Uint32(p)), binary.BigEndian.Uint16(p[4:]), binary.BigEndian.Uint16(p[6:])
	if key > maxKey || version > maxVersion || length < headerBytes-4 {
		return false, true
	}
	if len(p) < headerBytes {
		return false, false
	}
	clientIDLength := int(int16(binary.BigEndian.Uint16(p[12:])))
	return clientIDLength >= -1 && clientIDLength <= length, true
}

func checkKafkaTopic(topic string) error {
	if len(topic) > maxKafkaTopicLength || !kafkaTopicPattern.MatchString(topic) {
		return fmt.Errorf(`%q is not a Kafka topic; write up to 249 letters, digits, dots, dashes and underscores, "*" for any number of them`, topic)
	}
	return nil
}

// IsInternalKafkaTopic reports whether a topic holds the state of Kafka or of a client, and no events. By convention
// such a name begins with two underscores, as that of Debezium's heartbeats does.
func IsInternalKafkaTopic(topic string) bool { return strings.HasPrefix(topic, "__") }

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
