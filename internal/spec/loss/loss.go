// Package loss names what a server can lose in a restart. The servers report a loss, and the history records it.
package loss

// Kind says what a server has lost.
type Kind string

// These constants are the values of [Kind].
const (
	Commits  Kind = "commits"  // transactions that had committed
	Rows     Kind = "rows"     // all rows of a table
	Stream   Kind = "stream"   // a stream with its messages and consumers
	Queue    Kind = "queue"    // a queue with its messages
	Messages Kind = "messages" // messages of a queue that still exists
)

// Loss is something that a server had before a restart, and did not have afterwards.
type Loss struct {
	Kind Kind `json:"kind"`
	// Name is the name of the table, the stream or the queue.
	Name string `json:"name,omitempty"`
	// IsBySetting means that the target had not asked the server to keep it.
	IsBySetting bool `json:"by_setting,omitempty"`
}

// Report is the result of comparing a server before and after a restart.
type Report struct {
	Losses []Loss `json:"losses,omitempty"`
	// FilledQueues lists the queues that may have held messages when the server ended. It is set only for a broker that
	// keeps no log. The harness's own log then still shows the messages that a queue has lost.
	FilledQueues []string `json:"filled_queues,omitempty"`
}
