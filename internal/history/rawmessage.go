package history

// RawMessage is a message of the broker with its subject, headers and body. A history keeps only what the manifest's
// rules read from the message.
type RawMessage struct {
	// Link, Conn and Exchange identify the message's publish in the history. They are zero for a message that was
	// read from the log.
	Link     string
	Conn     int
	Exchange uint64
	Position uint64 // set for a message that was read from the log
	Subject  string
	Header   map[string][]string
	Body     []byte // may be cut short
}
