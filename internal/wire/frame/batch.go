package frame

// Batch identifies a range of messages that a broker confirms together. A reply from the broker confirms only the
// messages in that reply's Batch.
type Batch struct {
	// ID is the id that the client gave to the batch.
	ID string
	// First and Last are message numbers within the batch. On a publish, both fields hold the number of the
	// published message. On a successful reply, the fields give the range of stored messages. On an error reply,
	// the fields give the range of rejected messages.
	First, Last uint64
	// Key is the id that the broker uses to detect a duplicate publish.
	Key string
}
