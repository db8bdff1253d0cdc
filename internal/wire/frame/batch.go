package frame

// Batch names messages that a broker confirms together. The broker's answer to one message confirms only the
// messages that the answer's Batch names.
type Batch struct {
	// ID is what the client calls the batch.
	ID string
	// First and Last are message numbers within the batch. On a publish, both are the number of that message. On
	// an answer, they span the messages that the server has stored or, with an error, has not stored.
	First, Last uint64
	// Key is the id by which the broker recognizes a duplicate of a publish.
	Key string
}
