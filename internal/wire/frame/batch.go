package frame

// Batch names messages of a batch that a broker confirms together. The answer to one of them
// promises only what its own Batch says.
type Batch struct {
	// ID is what the client calls the batch.
	ID string
	// First and Last are numbers within the batch. On a publish both are its own. On what the
	// server says they span the messages that it has stored or, with an error, has not.
	First, Last uint64
	// Key on a publish is the id by which the broker finds repeats.
	Key string
}
