// Package natswire decodes the NATS client protocol, including JetStream. It splits the traffic of one connection
// into messages, and matches each request with its reply. It does no I/O. [New] returns a [frame.Rewriter] that
// hides the cluster's addresses from the client.
//
// The codec relies on the following facts. Most come from the NATS documentation: "Client Protocol", "JetStream
// wire API Reference", ADR-4 (headers) and ADR-15 (JetStream subject mapping). The rest come from nats-server's
// parser.go, jetstream_api.go, jetstream_batching.go, stream.go and consumer.go.
//
//   - A message starts with a control line that ends with CR LF. The server also accepts LF alone. Verbs are
//     case-insensitive, and fields are separated by spaces or tabs. In PUB, HPUB, MSG and HMSG, the last field is
//     the length of the payload, including headers. CR LF follows the payload. In HPUB and HMSG, the second-to-last
//     field is the length of the headers.
//   - The server sends the first message, INFO. If INFO has tls_required, the client switches to TLS. A TLS
//     ClientHello starts with the byte 0x16, and no verb starts with that byte.
//   - The server answers CONNECT with +OK only in verbose mode. So clients send a PING after CONNECT. The first
//     PONG means that the server accepted the connection, and -ERR means that it refused.
//   - The server does not confirm a core NATS PUB. A JetStream publish is a PUB with a reply subject. The server
//     sends either {"stream","seq","duplicate"} or {"error"} to that reply subject. The status 503 means that no
//     stream or subscriber listens on the published subject.
//   - The messages of an atomic batch have the headers Nats-Batch-Id and Nats-Batch-Sequence, and get empty
//     answers. The server stores none of them until a message with the header Nats-Batch-Commit arrives. The answer
//     to that message also has {"batch","count"}. If Nats-Batch-Commit is "eob", the commit message itself is not
//     stored.
//   - A fast batch is recognized by the format of its reply subjects. The server answers the first message before
//     it stores that message. From time to time, the server sends {"type":"ack"} to confirm all messages up to a
//     number. The ack excludes the messages that a "gap" or "err" answer has reported. A fast batch ends with the
//     same answer as an atomic batch. The server also ends the batch at a gap, if the batch does not allow gaps.
//   - A status message is an HMSG without data whose first header line looks like "NATS/1.0 503". The status 100 is
//     an idle heartbeat or flow control. The status 404 means no messages, 408 means a timeout, and 409 means a
//     problem with the consumer.
//   - The reply subject of a JetStream delivery starts with "$JS.ACK." and identifies the delivery. Its short form
//     has nine tokens: $JS, ACK, stream, consumer, delivery count, stream sequence, consumer sequence, time and
//     pending count. The long form adds a domain and an account after ACK, and may end with a random token.
//   - A consumer acknowledges a delivery with a PUB to the delivery's reply subject. An empty payload, +ACK or +OK
//     means success. The other payloads are -NAK, +TERM, +WPI (work in progress) and +NXT (acknowledge and request
//     the next message).
//   - A pull request is a PUB to a subject that starts with "$JS.API.CONSUMER.MSG.NEXT". The server sends any
//     number of deliveries and status messages to the pull's reply subject.
//   - In a JetStream domain, API subjects start with "$JS.<domain>.API" instead of "$JS.API".
package natswire
