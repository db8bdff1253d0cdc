// Package amqpwire reads AMQP 0-9-1, the protocol of RabbitMQ's clients, on one
// connection: where a frame ends, which frames make one exchange, and what became of
// it. It does no I/O and changes no bytes; [New] gives a [frame.Conversation].
//
// A message becomes an event when its last frame passes. The labels are:
//
//   - connect: from the client's protocol header to connection.open-ok;
//   - publish: an exchange on a channel with confirms, which the broker's ack or nack
//     ends; without confirms, or inside an AMQP transaction, one way. A mandatory message
//     that comes back is an exchange with an error, though the broker confirms it. What is
//     published inside a transaction, and the tx.commit or tx.rollback that ends it, have the
//     number of the transaction on the connection;
//   - deliver, return: the server's own messages; get: a basic.get with its message;
//   - ack, nack, reject: one way, with the consumer that the delivery was for;
//   - any other method by its name, as queue.bind, an exchange when the server answers.
//
// The codec relies on these facts, from the specification of AMQP 0-9-1 and RabbitMQ's documents on its
// extensions (confirms, basic.nack, connection.blocked):
//
//   - A frame is a type, a channel, a length, so many bytes, and 0xCE. A message is a
//     method frame, a header frame that tells how long the body is, and body frames. On
//     one channel nothing may come between them.
//   - A client begins with "AMQP" and four numbers. A server that does not speak that
//     version answers with its own, and closes.
//   - Confirms count the publishes of a channel from 1 since confirm.select, and may say
//     "all up to this one". A message that is returned is confirmed after its return.
//   - tx.select begins a transaction on its channel, and each commit and rollback the next
//     one. No queue has its messages before tx.commit.
//   - Delivery tags count the deliveries of a channel from 1; an ack carries nothing else.
//   - The side that has closed a channel or a connection ignores everything except close-ok.
package amqpwire
