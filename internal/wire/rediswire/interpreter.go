package rediswire

import (
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// Interpreter knows the queues of a server. All connections to that server share it.
type Interpreter interface {
	// Intent says what one command, or the commands of a transaction, would do in a database. The server has yet to run them.
	Intent(database int, commands []Command) Intent
	// Deliveries returns the messages in the reply to a request that reads the sources.
	Deliveries(sources []Source, reply Value) []*frame.Message
}

// Intent is what a request does with messages.
type Intent struct {
	Actions []Action
	Sources []Source
	// Unread are the queues outside the manifest's topics that get a message. If no event arrives, the doctor names them.
	Unread []frame.Destination
}

// Action publishes or settles one message.
type Action struct {
	Label   label.Label
	Message *frame.Message
	Answers brokers.Answers
	// CommandIndex is the place in its transaction of the command that acts.
	CommandIndex int
	// IDPrefix is set if that command may answer with the message's id. The two together are its name in the log.
	IDPrefix string
}

// Source is a key or a channel from which a request takes messages.
type Source struct {
	Key      string
	IsStream bool
	// Group is the consumer group of a stream, or "".
	Group string
}
