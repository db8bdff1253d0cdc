package pgwire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqlwire"
)

// maxRememberedStatements limits how many statements and portals the codec remembers, so that its memory stays bounded. If a
// client has more, some of its requests get a generic label.
const maxRememberedStatements = 1 << 14

// Conversation decodes the traffic of one PostgreSQL connection. Create it with [New].
//
// The slice that Read returns is valid only until the next Read of the same direction. Reusing the slice avoids an
// allocation for each row of a result.
type Conversation struct {
	lastExchangeID    uint64
	sawStartupMessage bool
	// pendingEncryptionRequests is the number of SSLRequests and GSSENCRequests that wait for the server's one-byte
	// answer.
	pendingEncryptionRequests int
	// lastEncryptionRequest is the code of the latest of these requests.
	lastEncryptionRequest uint32
	// unansweredOffer is the result of [Conversation.UnansweredOffer].
	unansweredOffer string
	pendingRequests requestQueue

	statementsByName map[string]*sqlwire.Statement
	portalsByName    map[string]portal

	// inTransactionBlock is true while the replies show an open transaction block.
	inTransactionBlock bool
	// hasTransactionFailed is true if the latest ReadyForQuery showed a transaction block that an error has aborted.
	hasTransactionFailed bool
	// implicitTxChangedRows is true when the implicit transaction has changed rows.
	implicitTxChangedRows bool
	// hasResultsBeforeSync is true if the server answered an Execute of the implicit transaction before the client sent Sync.
	// didWorkBeforeSync is true if such an Execute was not idle.
	hasResultsBeforeSync, didWorkBeforeSync bool
	// isSkippingUntilSync is true after an error, while the server discards all messages until the next Sync. errorThatStartedSkipping is
	// the text of that error.
	isSkippingUntilSync      bool
	errorThatStartedSkipping string
	// copyExchangeID is the number of the latest request that started a COPY FROM. isReceivingCopyData is true while the
	// server receives the data for that COPY.
	copyExchangeID      uint64
	isReceivingCopyData bool
	// isReplicating is true while the connection is in CopyBoth mode.
	isReplicating bool
	replication

	// These fields track the transaction based on the client's requests, and not on the server's replies. The
	// codec uses the fields to decide at a COMMIT or ROLLBACK whether the transaction did any work.
	clientOpenedTransaction bool
	transactionNumber       uint64
	transactionDidWork      bool

	idleReads sqlwire.IdleReadDetector
	library   libraryDetector
	refusals  refusals
	// newTransactionTimeout waits for the next request, whose event reports it.
	newTransactionTimeout time.Duration
	// isMessageTruncated is true when the current message is too long for the codec to see all of it.
	isMessageTruncated bool

	labeller       sqlwire.Labeller
	reusableEvents [2][1]frame.Event
}

var _ frame.Refuser = (*Conversation)(nil)

// New returns a decoder for a new connection.
func New() *Conversation {
	return &Conversation{statementsByName: map[string]*sqlwire.Statement{}, portalsByName: map[string]portal{}}
}

// Read decodes one message. It returns an error only for bytes that are not valid in the protocol. An unusual
// message produces a [frame.Part] event.
func (c *Conversation) Read(dir frame.Direction, f []byte) ([]frame.Event, error) {
	if dir == frame.FromClient {
		if len(f) > 0 && f[0] != 'X' { // Terminate is no answer
			c.unansweredOffer = ""
		}
		if len(f) > 0 && f[0] == 0 {
			return c.readStartup(f)
		}
		if len(f) < 5 {
			return nil, fmt.Errorf("postgres: a client's message of %d bytes", len(f))
		}
		for f[0] == 'B' || f[0] == 'D' { // Split joins a Bind and its Execute into one frame
			n := int(binary.BigEndian.Uint32(f[1:])) + 1
			if n+5 > len(f) {
				break
			}
			c.isMessageTruncated = false
			c.readClientMessage(f[0], f[5:n])
			f = f[n:]
		}
		c.isMessageTruncated = isTruncated(f)
		return c.readClientMessage(f[0], f[5:]), nil
	}
	if c.pendingEncryptionRequests > 0 && len(f) == 1 {
		c.pendingEncryptionRequests--
		c.unansweredOffer = describeRefusedEncryption(c.lastEncryptionRequest)
		return c.intermediateFrameEvent(dir, 0), nil
	}
	if len(f) < 5 {
		return nil, fmt.Errorf("postgres: a server's message of %d bytes", len(f))
	}
	c.isMessageTruncated = isTruncated(f)
	return c.readServerMessage(f[0], f[5:]), nil
}

// intermediateFrameEvent returns the event for a frame that neither starts nor ends an exchange.
func (c *Conversation) intermediateFrameEvent(dir frame.Direction, exchange uint64) []frame.Event {
	return c.singleEvent(dir, frame.Event{Kind: frame.Part, Exchange: exchange})
}

// singleEvent returns a single event in the direction's reusable slice.
func (c *Conversation) singleEvent(dir frame.Direction, e frame.Event) []frame.Event {
	s := &c.reusableEvents[dir]
	s[0] = e
	return s[:1:1]
}

// oneWayEvent numbers a message that gets no reply, and returns its event.
func (c *Conversation) oneWayEvent(dir frame.Direction, e frame.Event) []frame.Event {
	c.lastExchangeID++
	e.Exchange = c.lastExchangeID
	return c.singleEvent(dir, e)
}

// isTruncated reports whether f is only the beginning of its message.
func isTruncated(f []byte) bool { return uint64(binary.BigEndian.Uint32(f[1:]))+1 > uint64(len(f)) }

// portal is a prepared statement with bound parameters, as in PostgreSQL's extended query protocol.
type portal struct {
	statement *sqlwire.Statement
	// requestHash is a hash of the statement and its parameters, or 0 if they are unknown. The first Execute
	// resets it to 0, because a second Execute fetches further rows and does not repeat the request.
	requestHash uint64
}

// storeInBoundedMap stores s under a name. If the map is full, it first removes an arbitrary entry.
func storeInBoundedMap[T any](in map[string]T, name []byte, s T) {
	if _, known := in[string(name)]; !known && len(in) >= maxRememberedStatements {
		for k := range in {
			delete(in, k)
			break
		}
	}
	in[string(name)] = s
}

// cutCString returns the zero-terminated string at the start of b, and the remaining bytes. The terminating zero
// byte may be missing, because the codec sees only the start of a long message.
func cutCString(b []byte) (s, rest []byte) {
	end := bytes.IndexByte(b, 0)
	if end < 0 {
		return b, nil
	}
	return b[:end], b[end+1:]
}
