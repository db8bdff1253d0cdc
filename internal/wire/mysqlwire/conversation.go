package mysqlwire

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqlwire"
)

// Conversation decodes the traffic of one connection to MySQL or MariaDB. Create it with [New].
type Conversation struct {
	events    frame.EventBuffer
	handshake handshake
	rewriter  serverRewriter
	// isContinuation is true for a direction whose next packet continues a long message.
	isContinuation [2]bool
	// isSendingFile is true while the client sends the file of a LOAD DATA LOCAL.
	isSendingFile bool

	// pending holds the commands that the server has yet to answer, in their order.
	pending []*request
	// latestRequest and latestSQL belong to the client's latest command.
	latestRequest *request
	latestSQL     string
	// unfetched is an execute whose cursor has not been read yet. abandoned holds those after which the client sent
	// another command. Their exchanges end with the server's next packet.
	unfetched *request
	abandoned []*request

	statementsByID map[uint32]*preparedStatement
	latestPrepared *preparedStatement

	transaction transaction
	labeller    sqlwire.Labeller
	idleReads   sqlwire.IdleReadDetector
	refusals    refusals

	databases       []string
	stream          *binlogStream // nil unless the server is sending its binary log
	heartbeatPeriod time.Duration
	waitTimeout     time.Duration // 0 unless the client has set it
}

var (
	_ frame.Inserter      = (*Conversation)(nil)
	_ frame.Refuser       = (*Conversation)(nil)
	_ frame.RefusalScoper = (*Conversation)(nil)
	_ frame.Rewriter      = (*Conversation)(nil)
	_ frame.Handshaker    = (*Conversation)(nil)
	_ frame.Pacer         = (*Conversation)(nil)
)

// New returns a decoder for a new connection. If databases are given, only their rows in a binary log give events.
func New(databases ...string) *Conversation {
	return &Conversation{databases: databases, statementsByID: map[uint32]*preparedStatement{}, labeller: sqlwire.Labeller{Dialect: sqltext.MySQL}}
}

// Label returns the label of an SQL text, such as "update outbox", and its effects.
func Label(sql string) sqlwire.Statement { return sqlwire.Label(sqltext.MySQL, sql) }

// Split returns the length of the first packet in p. It changes no state.
func (c *Conversation) Split(dir frame.Direction, p []byte) (int, error) {
	if len(p) < headerBytes {
		return 0, nil
	}
	return headerBytes + payloadLength(p), c.handshake.checkHeader(dir, p)
}

// Read decodes one packet. The slice that it returns is valid until the next Read of the same direction.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	if len(f) < headerBytes {
		return nil, fmt.Errorf("mysql: a packet of %d bytes", len(f))
	}
	p, isContinuation := parsePacket(f), c.isContinuation[dir]
	c.isContinuation[dir] = p.isContinued()
	return c.events.Collect(dir, func() error {
		if dir == frame.FromClient {
			return c.readClientPacket(p, isContinuation)
		}
		return c.readServerPacket(p, isContinuation)
	})
}

// replyStage says what the next packet of a reply is.
type replyStage uint8

const (
	awaitsResult      replyStage = iota // OK, the number of columns, or the request for a file
	awaitsLogin                         // OK, or a step of the authentication
	awaitsColumns                       // the definition of a column, or the EOF after the last one
	awaitsRows                          // a row, or the end of the rows
	awaitsStatementID                   // the answer to a prepare
	awaitsDefinitions                   // the parameters and columns of a prepared statement
	awaitsOnePacket                     // any packet, which is the whole reply
	awaitsStream                        // the first event of the binary log
)

// request is a command that the server has yet to answer. Its ID is 0 if it is no exchange.
type request struct {
	sqlwire.Exchange
	command  command
	prepared *preparedStatement // nil unless the command is about a prepared statement
	// mayOpenCursor is true for an execute that asks for a cursor, until its rows come.
	mayOpenCursor bool

	stage          replyStage
	packetsLeft    uint64 // in the stages awaitsColumns and awaitsDefinitions
	statementIndex int    // of the statement whose result comes next
	resultRows     int64  // the rows that this statement has returned
	hasResultSet   bool

	transactionNumber uint64
	// commitIndex is the index of the statement that commits the open transaction implicitly, or -1.
	commitIndex int
	refusal     *refusal // nil unless the request is refused
}

// traits returns the traits of the statement whose result comes next.
func (r *request) traits() sqlwire.Traits { return r.Statement.TraitsAt(r.statementIndex) }

// oldestRequest returns the request that the server answers next, or nil.
func (c *Conversation) oldestRequest() *request {
	if len(c.pending) == 0 {
		return nil
	}
	return c.pending[0]
}

func (c *Conversation) dropOldestRequest() {
	c.pending[0] = nil
	c.pending = c.pending[1:]
}
