// Package kafkawire decodes the Kafka protocol. It splits the traffic of one connection into messages, and matches
// each request with its response. It does no I/O. [Link.Conversation] returns a [frame.Rewriter].
//
// The codec assumes that there is one broker behind the proxy, and changes two things in that broker's responses.
// It replaces the broker's address with the proxy's address. It also lowers the advertised API versions to versions
// that it can decode. While the clock skips, it shortens the wait of a fetch request.
//
// The codec uses these labels:
//
//   - "publish" is one produced record. Each record of a produce request counts as a separate request and gets the
//     result of its partition. Batching depends on timing, so only the record count is the same in every run. With
//     acks=0, a publish has no reply. A transactional publish belongs to its transaction until the "txn commit",
//     which may use another connection.
//   - "pull" is a fetch request, which waits at the broker for records. A pull has no reply event. Fetched records
//     become "deliver" events, and an empty response becomes a [frame.Part].
//   - "deliver" is one fetched record. For a client that uses read_committed, the records of aborted transactions
//     are left out.
//   - "ack" is an offset commit. Clients commit on a timer, so a commit that repeats the previous offsets is marked
//     as idle.
//   - In a share group, "ack" accepts records, and "nack" releases or rejects them. Acknowledgements that travel in
//     a fetch request come before its "pull" and have no reply. Only the acquired records count as delivered.
//   - "txn ack", "txn commit" and "txn abort" are a transactional offset commit and the two ways to end a
//     transaction.
//   - "store TOPIC" is a batch for an internal topic, whose name begins with two underscores. Kafka Connect keeps its
//     offsets in such a topic. A connection that fetches only internal topics has no pulls and no deliveries.
//   - "connect" is the first request of a connection, if that request has no other label.
//   - Setup and admin requests get "api" and their name in lower case, such as "api join group" or "api create
//     topics".
//
// Some requests have no lasting effect, and their number differs from run to run. Examples are metadata requests,
// coordinator lookups, heartbeats, telemetry, and the rest of the connection handshake. Each of these requests
// becomes a [frame.Part] without a label.
//
// Each record becomes a [frame.Message] with the topic as its Subject and the record's key as its Key. Sequence is
// not set, because Kafka has a separate sequence of offsets for each partition. DeliveryTag is a hash of the topic,
// partition and offset, and the record's ack has the same DeliveryTag. Consumer is the consumer group.
//
// The codec does not decode records in frames longer than [frame.MaxRead] bytes, or in formats older than
// Kafka 0.11. A frame that has only such records produces one event without a message.
//
// The codec relies on the following facts. They come from the Kafka protocol guide (kafka.apache.org/protocol), the
// named KIPs, the broker's message schemas and KafkaApis.scala.
//
//   - Every message starts with its size in four bytes. A request header then has the API key, the API version, a
//     correlation id and the client id. A response header has only the correlation id. In flexible API versions,
//     both headers also have tagged fields (KIP-482).
//   - The header of an ApiVersions response never has tagged fields. If the broker does not know the version of an
//     ApiVersions request, it responds in version 0 (KIP-511).
//   - A broker processes one request per connection at a time, so responses come in the order of the requests. A
//     produce request with acks=0 gets no response. If such a request fails, the broker closes the connection.
//   - The responses to Metadata, FindCoordinator and DescribeCluster contain broker addresses. From Produce v10 and
//     Fetch v16 on, an error about a new leader or a newer epoch contains addresses too (KIP-951). That error can
//     occur after a broker restart. Share group responses also contain addresses (KIP-932). Raft responses contain
//     only controller addresses, which clients do not use.
//   - In error and share group responses, the addresses come last, but the size comes first. So the codec buffers
//     the whole of any response that can contain addresses. A response without addresses is then forwarded
//     unchanged. The buffering costs memory but adds no delay, because no client can use an incomplete response.
//   - From v13 on, Fetch and Produce identify a topic by its id (KIP-516). The client learns the id from a Metadata
//     response, usually on another connection.
//   - The broker treats a batch as a duplicate if its sequence numbers match one of the producer's last five
//     batches. The broker does not store the duplicate, even if its records differ, and responds with the original
//     batch's offset (KIP-98).
//   - When a producer requests its producer id with a transactional id, the broker ends any open transaction with
//     that transactional id. The records of an aborted transaction stay in the log. A fetch response lists the
//     aborted transactions, so that a read_committed client can skip their records (KIP-98).
//   - In the newer group protocols, a heartbeat with epoch 0 joins the group, and a heartbeat with a negative epoch
//     leaves it (KIP-848, KIP-932, KIP-1071).
//   - A client uses the newest API version that both sides support, according to the ApiVersions response (KIP-35).
//     When the codec lowers the versions, the client behaves like an older client. A client that skips ApiVersions
//     may use newer formats for addresses or records, which the codec cannot decode. The later connections of such
//     a client bypass the proxy, and the harness detects the bypass.
//   - After a SaslHandshake v0, the client sends SASL tokens without a Kafka header (KIP-152). The codec cannot
//     decode such a connection.
package kafkawire
