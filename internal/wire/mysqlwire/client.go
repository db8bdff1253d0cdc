package mysqlwire

import (
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqlwire"
)

func (c *Conversation) readClientPacket(p packet, isContinuation bool) error {
	c.refusals.notePacket(p)
	switch {
	case isContinuation:
	case !c.handshake.hasLogin:
		return c.readLogin(p)
	case c.isSendingFile: // the sequence numbers of a long file come back to 0
		c.isSendingFile = p.length > 0
	case p.sequence != 0: // a step of the authentication
		c.handshake.unansweredOffer = ""
	case c.stream == nil && len(p.payload) > 0:
		c.readCommand(p)
	}
	return nil
}

func (c *Conversation) readCommand(p packet) {
	r := &request{command: command(p.payload[0])}
	c.latestRequest, c.latestSQL, c.refusals.isCommand = r, "", true
	switch r.command {
	case quitCommand:
	case queryCommand:
		c.latestSQL = c.queryText(p)
		r.Statement = c.parseStatement(c.latestSQL, p.isTruncated())
		if r.RequestHash = r.Statement.SQLHash; r.Statement.TouchesNoData {
			c.noteHeartbeatPeriod(c.latestSQL)
			c.noteWaitTimeout(c.latestSQL)
		}
		c.beginExchange(r, r.Statement.Label)
	case prepareCommand, executeCommand, bulkExecuteCommand, fetchCommand, longDataCommand, resetStatementCommand, closeStatementCommand:
		c.readStatementCommand(r, p)
	case pingCommand:
		c.beginWithoutSQL(r, string(label.Ping), awaitsResult)
	case initDBCommand, registerCommand:
		c.beginWithoutSQL(r, "set", awaitsResult)
	case setOptionCommand:
		c.beginWithoutSQL(r, "set", awaitsOnePacket)
	case statisticsCommand:
		c.beginWithoutSQL(r, "show", awaitsOnePacket)
	case fieldListCommand:
		c.beginWithoutSQL(r, "show", awaitsRows)
	case resetSessionCommand:
		c.beginReset(r, awaitsResult)
	case changeUserCommand:
		c.beginReset(r, awaitsLogin)
	case binlogDumpCommand, binlogDumpGTIDCommand:
		r.stage = awaitsStream
		c.beginExchange(r, string(label.StartReplication))
	default:
		c.beginExchange(r, "command")
	}
}

// queryText returns the SQL of a query, which follows the query's attributes.
func (c *Conversation) queryText(p packet) string {
	r := p.fieldsFrom(1)
	if !c.handshake.has(withQueryAttributes) {
		return string(r.UnreadBytes)
	}
	count := r.packedNumber()
	r.packedNumber() // the number of sets, which is always 1
	if count == 0 {
		return string(r.UnreadBytes)
	}
	nulls := r.bitmap(count)
	r.ReadBytes(1) // the types always follow
	for i, t := range c.readParameterTypes(r, count) {
		if !hasBit(nulls, i) {
			t.skipParameter(r)
		}
	}
	return string(r.UnreadBytes)
}

func (c *Conversation) parseStatement(sql string, isTruncated bool) *sqlwire.Statement {
	s := c.labeller.Label(sql)
	if s.Fingerprint = sqlwire.MySQLFingerprintOf(c.labeller.Dialect, sql); !isTruncated && s.OnlyReads() {
		s.SQLHash = c.idleReads.HashBytes(1, []byte(sql))
	}
	return &s
}

// beginWithoutSQL begins the exchange of a command that touches no data.
func (c *Conversation) beginWithoutSQL(r *request, name string, stage replyStage) {
	r.stage, r.Statement = stage, &sqlwire.Statement{Label: name, TouchesNoData: true, TraitsPerStatement: []sqlwire.Traits{sqlwire.TouchesNoData}}
	c.beginExchange(r, name)
}

// beginReset begins the exchange of a command that makes the session as good as new, like PostgreSQL's DISCARD ALL.
func (c *Conversation) beginReset(r *request, stage replyStage) {
	clear(c.statementsByID)
	c.latestPrepared, c.waitTimeout = nil, 0
	if !c.transaction.expected.isOpen {
		c.beginWithoutSQL(r, "discard", stage)
		return
	}
	rollback := Label("ROLLBACK")
	r.stage, r.Statement = stage, &rollback
	c.beginExchange(r, rollback.Label)
}

// beginExchange numbers a request, and returns its event.
func (c *Conversation) beginExchange(r *request, name string) *frame.Event {
	event := c.events.BeginExchange(frame.Request, name, nil)
	r.ID, r.RowCount, r.commitIndex = event.Exchange, -1, -1
	if r.Statement != nil {
		event.Accesses = r.Statement.Accesses
		c.predictTransaction(r, event)
	}
	r.Label, r.transactionNumber = event.Label, c.transaction.number
	c.awaitReply(r)
	return event
}

func (c *Conversation) awaitReply(r *request) {
	if c.unfetched != nil {
		c.abandoned, c.unfetched = append(c.abandoned, c.unfetched), nil
	}
	c.pending, c.latestRequest = append(c.pending, r), r
}
