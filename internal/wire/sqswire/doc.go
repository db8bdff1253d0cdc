// Package sqswire decodes the Amazon SQS API. It splits the traffic of one HTTP/1.1 connection into messages, and
// matches each request with its response. Clients connect to the queue URLs that the server returns, so the codec
// puts the proxy's address into these URLs. The package does no I/O. [New] returns a [frame.Rewriter].
//
// The codec uses these labels:
//
//   - "publish" is one sent message. Each message of a batch counts as a separate request with its own result,
//     because the client's batching depends on timing.
//   - "pull" is a ReceiveMessage request. As with other brokers, a pull has no reply event. Received messages
//     become "deliver" events, and an empty response becomes a [frame.Part].
//   - "deliver" is one received message.
//   - "ack" is the deletion of one message. One batch request can contain several acks.
//   - "nack" is a request that sets a message's visibility timeout to 0.
//   - Any other request gets "api" and its action in lower case, such as "api create queue".
//
// Each SQS message becomes a [frame.Message] with the queue's name as its Subject and its Consumer. Key is the
// message group, and Header holds the message attributes. A binary attribute is stored as its raw bytes. DeliveryTag is a
// hash of the receipt handle, so a delivery and its deletion have the same DeliveryTag. Sequence is not set, because only
// FIFO queues have sequence numbers, and those numbers do not fit into 64 bits. The reply to a publish carries the
// message id. For a duplicate in a FIFO queue, the server returns the id of the original message.
//
// The codec does not decode the messages in a request or response longer than [frame.MaxRead] bytes. Such a request
// or response produces one event without a message.
//
// The codec relies on the following facts. They come from RFC 9112 (HTTP/1.1) and the Amazon SQS API reference,
// including its pages on the AWS JSON protocol and the AWS query protocol.
//
//   - Responses come in the same order as the requests. A body either has a Content-Length or is sent in chunks.
//     Each chunk starts with its length, and the last chunk is empty. Responses with a 1xx status may come before
//     the final response.
//   - In the JSON protocol, the header X-Amz-Target names the action, such as AmazonSQS.SendMessage. The body is a
//     JSON object. The name of an error is in the field __type, after a "#".
//   - In the older query protocol, the action and all parameters are form fields. The elements of lists and maps
//     have numbered field names, such as MessageAttribute.1.Name. The response is XML.
//   - A batch request succeeds even if all its entries fail. The response has a separate result for each entry id.
//   - The responses to CreateQueue, GetQueueUrl, ListQueues and ListDeadLetterSourceQueues contain queue URLs. The
//     last part of a queue URL is the queue's name. Some clients send their requests to the queue URL, and others
//     to their configured endpoint.
package sqswire
