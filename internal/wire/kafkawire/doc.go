// Package kafkawire reads the Kafka protocol on one connection: where a message
// ends, which request and response make one exchange, and what became of it. It changes two things in the responses
// of the single broker behind the proxy. The addresses become that of the proxy, and the supported
// versions of requests are lowered to those that the codec knows. It does no I/O;
// [Link.Conversation] gives a [frame.Rewriter].
//
// The exchanges:
//   - publish: a record that is produced. A request may carry several, each an exchange
//     of its own with what the broker says of its partition: how a client puts them
//     together depends on the moment, so that only their own numbers are the same in
//     each run. With acks=0 nothing answers it. One within a transaction is part of it
//     until its "txn commit", which may be on another connection.
//   - pull: a fetch. It waits at the broker for records, and nothing but a delivery
//     answers it: an empty response is a part.
//   - deliver: a record that a fetch brings, unless the client reads what is committed and
//     the record's transaction was aborted.
//   - ack: an offset commit. It is idle when it repeats the one before it, as clients
//     send them by the clock.
//   - txn ack, txn commit, txn abort.
//   - connect: the first request of a connection that is none of these.
//   - api and what it is in small letters (api join group, api create topics): what
//     prepares, or administers.
//
// A request that has no lasting effect, and that a client sends on a timer or on demand, is a Part:
// metadata, find coordinator, heartbeats,
// telemetry, the rest of the start of a connection. Their number differs from run to run.
//
// A message is a record: its subject is the topic, its key the record's. It has no
// sequence, for Kafka counts by partition; its tag is made of topic, partition and
// offset, and the ack of a record has the same one. The consumer is the group.
//
// The codec does not decode the records of a frame beyond [frame.MaxRead] bytes, of share
// groups, and in the formats before Kafka 0.11. Where a frame has nothing but such
// records it is one exchange without a message.
//
// The codec relies on these facts, from the Kafka protocol guide (kafka.apache.org/protocol), the
// Kafka improvement proposals named, and where they are silent from the broker's
// message schemas and KafkaApis.scala:
//
//   - Every message has its size in front, in four bytes. A request goes on with the
//     API's key and version, a correlation id and the client's id, and from the API's
//     first flexible version on (KIP-482) with tagged fields. A response goes on with
//     the correlation id and the same, save that of ApiVersions, which never has tagged
//     fields there, and is of version 0 when the broker does not know the version that
//     it was asked in (KIP-511).
//   - A broker takes one request of a connection at a time, so responses come in the
//     order of the requests. Nothing answers a produce with acks=0; when it fails the
//     broker closes the connection.
//   - Addresses to connect to are in Metadata, FindCoordinator and DescribeCluster, and
//     from Produce v10 and Fetch v16 on beside the error that a partition has another
//     leader or a newer epoch, as after a restart (KIP-951). Share groups have them too
//     (KIP-932). Those of raft are of controllers, which clients do not follow.
//   - There they are the last thing in the response, and its size is the first. So a
//     response that can have them is kept back until it is whole, and then passes as
//     it is if it has none. That costs memory and no time: no client can use a part of
//     a response.
//   - A fetch since v13 and a produce since v13 name a topic by its id, which Metadata
//     tells (KIP-516), mostly on another connection.
//   - A batch with the sequence numbers of one of its producer's last five is not stored. It is
//     answered with the offset of that one, whatever its records say (KIP-98).
//   - A producer that asks for its id with a transactional id ends what was open under that
//     name. The records of an aborted transaction stay in the log, and a fetch brings them
//     with a list by which a client that reads what is committed drops them (KIP-98).
//   - A heartbeat of the newer groups also joins (epoch 0) and leaves (below 0) them
//     (KIP-848, KIP-932, KIP-1071).
//   - A client speaks the newest version that it and the broker know, by the broker's
//     ApiVersions (KIP-35). With the lowered versions it behaves like an older client. The codec cannot
//     follow a client that does not ask and uses newer versions for addresses or records. Its
//     connection is opaque, and its next connections bypass the proxy, which the harness detects.
//   - After a SaslHandshake v0 the client sends bare tokens (KIP-152). Such a connection
//     cannot be followed either.
package kafkawire
