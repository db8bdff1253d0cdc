package history

// Sighting is a message of the broker as it was seen. A history has only what the
// manifest's rules made of it.
type Sighting struct {
	// Link, Conn and Exchange are those of the message's publish in the history;
	// zero for one of the log.
	Link     string
	Conn     int
	Exchange uint64
	Position uint64 // of one of the log
	Subject  string
	Header   map[string][]string
	Body     []byte // or its beginning
}
