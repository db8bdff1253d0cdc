// Package rediswire decodes RESP2 and RESP3, the protocols of Redis and Valkey. It matches each command with its reply, and
// takes a transaction for one request, which its EXEC sends. The package does no I/O.
//
// A command does not show whether it deals with messages, and a script shows nothing at all. So an [Interpreter] says what
// each request means, and the codec turns that into these labels:
//
//   - "publish" is one new message. A request may have several.
//   - "pull" asks for messages, or waits for anything else. As with other brokers, it has no reply event.
//   - "deliver" is one message in a reply, or from a channel.
//   - "ack", "nack" and "reject" take a message from its consumer: for good, back to its queue, or to the dead letters.
//   - Any other request gets "api" and its command, such as "api get". It is idle, because it moves no message.
//
// A command or a reply may have [MaxFrameBytes], and be nested [MaxDepth] deep. Anything larger ends the decoding of its
// connection. So do the commands after which replies no longer answer requests, such as MONITOR and CLIENT REPLY.
//
// The formats come from https://redis.io/docs/latest/develop/reference/protocol-spec.
package rediswire
