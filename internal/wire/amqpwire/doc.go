// Package amqpwire decodes AMQP 0-9-1, the protocol of RabbitMQ's clients. It splits the traffic of one connection
// into frames, and matches each request with its reply. It does no I/O, and changes bytes only to refuse a
// publish or to copy it to the built-in consumer. [New] returns a [frame.Refuser].
//
// The codec creates the event for a message when it reads the message's last frame. It uses these labels:
//
//   - "connect" covers the handshake, from the client's protocol header to connection.open-ok.
//   - "publish" is a published message. On a channel with confirms, the broker's ack or nack is its reply. Without
//     confirms, or inside an AMQP transaction, a publish has no reply. If the broker sends a mandatory message back
//     to the publisher, the publish counts as failed, even though the broker confirms it. A publish inside a
//     transaction carries the transaction's number, and so does the final tx.commit or tx.rollback.
//   - "deliver" and "return" are messages that the server sends without a request.
//   - "get" is a basic.get request together with the message that it returns.
//   - "ack", "nack" and "reject" have no reply. Their events name the consumer that received the delivery.
//   - Any other method that the server answers has its AMQP name as its label, such as "queue.bind".
//
// The codec relies on the following facts. They come from the AMQP 0-9-1 specification and from RabbitMQ's
// documentation of its extensions (confirms, basic.nack, connection.blocked).
//
//   - A frame consists of a type, a channel number, a length, the payload, and the byte 0xCE. A message consists of
//     a method frame, a header frame with the body's length, and body frames. No other frame of the same channel
//     may come between the frames of a message.
//   - A client first sends "AMQP" and four version bytes. A server that does not support that version sends its own
//     version and closes the connection.
//   - After confirm.select, the broker numbers the publishes of a channel from 1. One confirm can cover all
//     publishes up to a number. If the broker sends a message back to the publisher, the confirm for that message
//     comes afterwards.
//   - The method tx.select starts a transaction on its channel. Each commit or rollback starts the next
//     transaction. The messages of a transaction reach no queue before tx.commit.
//   - The broker numbers the deliveries of a channel from 1, and calls these numbers delivery tags. An ack
//     identifies a delivery only by its tag.
//   - After one side has closed a channel or a connection, that side ignores everything except close-ok.
package amqpwire
