// Package sqswire reads the API of Amazon SQS on one HTTP/1.1 connection: where a
// message ends, which request and response make one exchange, and what became of it.
// It puts the proxy's address into the
// queue URLs that the server returns, because clients connect to them. It does no I/O; [New] gives a [frame.Rewriter].
//
// The exchanges:
//   - publish: a message that is sent. A batch may carry several, each an exchange of its
//     own with what became of it: how a client puts them together depends on the moment.
//   - pull: a request for messages. As with other brokers nothing but a delivery answers
//     it: an empty response is a part.
//   - deliver: a message that a response brings.
//   - ack: the deletion of a message. A batch may carry several.
//   - nack: the change of a message's visibility timeout to nothing.
//   - api and the action in small letters (api create queue): everything else.
//
// A message has the queue's name as its subject and as its consumer, the message group as
// its key, and the message attributes as its header: of a binary one the bytes. Its tag is
// made of the receipt handle, which a delivery and its deletion share. It has no sequence:
// SQS tells one in FIFO queues alone, and it has more bits than fit. The reply to a publish
// tells the message's id, which for a duplicate in a FIFO queue is that of the first.
//
// The codec does not decode the messages of a request or response beyond [frame.MaxRead] bytes. It is
// one exchange without a message then.
//
// The codec relies on these facts, from RFC 9112 (HTTP/1.1) and the API reference of Amazon SQS with
// its pages on the AWS JSON protocol and the AWS query protocol:
//
//   - A connection carries requests one after the other, and their responses in the same
//     order. A body has its length in front of it (Content-Length), or comes in chunks,
//     each with its length, of which the last is empty. Responses with a status of 1xx
//     come ahead of the response.
//   - In the JSON protocol the header X-Amz-Target names the action (AmazonSQS.SendMessage)
//     and the body is an object. An error has its name in __type, behind a #.
//   - In the older query protocol a form has everything: Action, and for what is in a list
//     or a map names with a number in them (MessageAttribute.1.Name). The answer is XML.
//   - A batch request succeeds even if all its entries fail: the response has a result for each id.
//   - The URL of a queue is in the responses of CreateQueue, GetQueueUrl, ListQueues and
//     ListDeadLetterSourceQueues. Its last part is the queue's name. Some clients send
//     their requests to it, others to their endpoint.
package sqswire
