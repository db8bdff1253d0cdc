package pgwire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/internal/wire/sqlwire"
)

// These codes identify the packets that a client may send instead of a startup message.
const (
	cancelRequestCode = 80877102
	sslRequestCode    = 80877103
	gssRequestCode    = 80877104
)

// These are the labels of the requests that have no SQL.
const (
	functionCallLabel = "function call"
	syncLabel         = "sync"
)

// readStartup decodes a startup packet, which has no type byte.
func (c *Conversation) readStartup(f []byte) ([]frame.Event, error) {
	if len(f) < 8 {
		return nil, fmt.Errorf("postgres: a start-up packet of %d bytes", len(f))
	}
	if c.sawStartupMessage {
		return nil, errors.New("postgres: a start-up packet in mid-conversation")
	}
	switch code := binary.BigEndian.Uint32(f[4:]); {
	case code == sslRequestCode, code == gssRequestCode:
		c.pendingEncryptionRequests++
		c.lastEncryptionRequest = code
		return c.intermediateFrameEvent(frame.FromClient, 0), nil
	case code == cancelRequestCode:
		return []frame.Event{{Kind: frame.Part, IsCancelRequest: true}}, nil
	case code>>16 == 3:
		c.sawStartupMessage = true
		c.library.readStartup(f[8:])
		c.newTransactionTimeout = databases.LongestTransactionTimeout(f[8:])
		return c.beginRequest(startupRequest, nil, 0, "connect"), nil
	default:
		return nil, fmt.Errorf("postgres: protocol %d.%d is not known", code>>16, code&0xffff)
	}
}

// readClientMessage decodes a client message that has a type byte.
func (c *Conversation) readClientMessage(tag byte, body []byte) []frame.Event {
	c.sawStartupMessage = true
	c.library.readMessage(tag, body)
	if tag == 'P' || tag == 'Q' {
		c.newTransactionTimeout = max(c.newTransactionTimeout, databases.LongestTransactionTimeout(body))
	}
	switch tag {
	case 'P':
		name, rest := cutCString(body)
		sql, _ := cutCString(rest)
		storeInBoundedMap(c.statementsByName, name, c.parseStatement(sql))
	case 'B':
		portal, rest := cutCString(body)
		name, rest := cutCString(rest)
		storeInBoundedMap(c.portalsByName, portal, c.newPortal(c.statementsByName[string(name)], rest))
	case 'C':
		if len(body) > 0 {
			name, _ := cutCString(body[1:])
			switch body[0] {
			case 'S':
				delete(c.statementsByName, string(name))
			case 'P':
				delete(c.portalsByName, string(name))
			}
		}
	case 'E':
		name, rest := cutCString(body)
		p, known := c.portalsByName[string(name)]
		if known && p.requestHash != 0 {
			again := p
			again.requestHash = 0
			c.portalsByName[string(name)] = again
			p.requestHash = c.idleReads.HashBytes(p.requestHash, rest)
		}
		return c.beginRequest(executeRequest, p.statement, p.requestHash, "execute")
	case 'Q':
		sql, _ := cutCString(body)
		s := c.parseStatement(sql)
		events := c.beginRequest(simpleQueryRequest, s, s.SQLHash, "")
		if s.Label == startReplicationLabel && !c.isMessageTruncated {
			c.pendingRequests.at(c.pendingRequests.len() - 1).replicationRequest = parseStartReplication(string(sql))
		}
		return events
	case 'F':
		return c.beginRequest(simpleQueryRequest, &sqlwire.Statement{Label: functionCallLabel, MayChangeData: true, TraitsPerStatement: []sqlwire.Traits{sqlwire.MayChangeData}}, 0, "")
	case 'S':
		if c.hasResultsBeforeSync && !c.isSkippingUntilSync && c.pendingRequests.len() == 0 {
			return c.startSyncExchange()
		}
		return c.intermediateFrameEvent(frame.FromClient, c.recordSync())
	case 'd':
		if !c.isReplicating {
			return c.intermediateFrameEvent(frame.FromClient, c.currentCopyExchangeID())
		}
		if len(body) > 0 && body[0] == 'r' {
			return c.oneWayEvent(frame.FromClient, c.readStatusUpdate(body))
		}
	case 'c', 'f':
		c.isReceivingCopyData = false
		return c.intermediateFrameEvent(frame.FromClient, c.currentCopyExchangeID())
	case 'p':
		return c.intermediateFrameEvent(frame.FromClient, c.pendingRequests.at(0).unansweredExchangeID())
	}
	return c.intermediateFrameEvent(frame.FromClient, 0)
}

// parseStatement reads the SQL of a message.
func (c *Conversation) parseStatement(sql []byte) *sqlwire.Statement {
	s := c.labeller.Label(string(sql))
	if s.Fingerprint = sqlwire.FingerprintOf(sql); s.StatementToPrepare != nil {
		s.StatementToPrepare.Fingerprint = s.Fingerprint
	}
	if !c.isMessageTruncated {
		s.SQLHash = c.idleReads.HashBytes(1, sql)
		if s.StatementToPrepare != nil {
			s.StatementToPrepare.SQLHash = s.SQLHash
		}
	}
	return &s
}

// newPortal returns the portal that a Bind creates from a statement, its parameters and their formats.
func (c *Conversation) newPortal(s *sqlwire.Statement, parameters []byte) portal {
	p := portal{statement: s}
	if s != nil && s.SQLHash != 0 && !c.isMessageTruncated {
		p.requestHash = c.idleReads.HashBytes(s.SQLHash, parameters)
	}
	return p
}

// beginRequest records a new request and returns its event. The parameter requestHash is a hash of the statement and
// its parameters, or 0 if they are unknown.
func (c *Conversation) beginRequest(k requestKind, s *sqlwire.Statement, requestHash uint64, label string) []frame.Event {
	if s != nil && s.NameToExecute != "" && len(s.TraitsPerStatement) == 1 && c.statementsByName[s.NameToExecute] != nil {
		s = c.statementsByName[s.NameToExecute]
		if requestHash = c.idleReads.HashPair(requestHash, s.SQLHash); s.SQLHash == 0 {
			requestHash = 0
		}
	}
	if !s.OnlyReads() {
		requestHash = 0
	}
	if s != nil {
		label = s.Label
	}
	c.lastExchangeID++
	event := frame.Event{Kind: frame.Request, Exchange: c.lastExchangeID, Label: label, Client: c.library.takeNewName()}
	event.TransactionTimeout, c.newTransactionTimeout = c.newTransactionTimeout, 0
	if s != nil {
		event.Accesses = s.Accesses
		if s.EndsTransaction {
			event.EndsTransaction, event.Idle = true, c.transactionIsIdle()
			c.clientOpenedTransaction, c.transactionDidWork = false, false
			c.transactionNumber++
		}
		if s.BeginsTransaction {
			event.BeginsTransaction = true
			if !c.clientOpenedTransaction {
				c.clientOpenedTransaction, c.transactionDidWork = true, false
				c.transactionNumber++
			}
		}
		c.updatePreparedStatements(s)
	}
	c.pendingRequests.push(pendingRequest{
		Exchange: sqlwire.Exchange{ID: c.lastExchangeID, Label: label, Statement: s, RowCount: -1, RequestHash: requestHash},
		kind:     k, transactionNumber: c.transactionNumber,
	})
	return c.singleEvent(frame.FromClient, event)
}

// updatePreparedStatements updates the map of prepared statements for a PREPARE or DEALLOCATE. The updates happen in the
// order of the requests, just as on the server.
func (c *Conversation) updatePreparedStatements(s *sqlwire.Statement) {
	if s.StatementToPrepare != nil {
		storeInBoundedMap(c.statementsByName, []byte(s.NameToPrepare), s.StatementToPrepare)
	}
	for _, name := range s.DeallocatedNames {
		delete(c.statementsByName, name)
	}
	if s.DeallocatesAll {
		clear(c.statementsByName)
	}
}

// transactionIsIdle reports whether the open transaction has done nothing so far. A statement that is not answered yet counts
// as work.
func (c *Conversation) transactionIsIdle() bool {
	if c.transactionDidWork {
		return false
	}
	for i := range c.pendingRequests.len() {
		e := c.pendingRequests.at(i)
		if e.kind == syncRequest || e.kind == alreadyAnswered || e.transactionNumber != c.transactionNumber {
			continue
		}
		if e.Statement == nil || !e.Statement.TouchesNoData {
			return false
		}
	}
	return true
}

// recordSync records a Sync message, and returns the number of the request that the Sync commits.
func (c *Conversation) recordSync() uint64 {
	if c.isReceivingCopyData {
		return c.currentCopyExchangeID()
	}
	last := c.pendingRequests.at(c.pendingRequests.len() - 1)
	exchange := uint64(0)
	if last != nil && last.kind == executeRequest {
		exchange = last.ID
	}
	c.pendingRequests.push(pendingRequest{kind: syncRequest})
	return exchange
}

// startSyncExchange records a Sync as a separate request, when all statements before it have been answered. A
// driver that uses a fetch size sends such a Sync. The Sync commits the statements, and the server answers with
// ReadyForQuery.
func (c *Conversation) startSyncExchange() []frame.Event {
	events := c.beginRequest(simpleQueryRequest, nil, 0, syncLabel)
	events[0].EndsTransaction, events[0].Idle = true, !c.didWorkBeforeSync
	return events
}

func (c *Conversation) currentCopyExchangeID() uint64 {
	if c.copyExchangeID != 0 {
		return c.copyExchangeID
	}
	return c.pendingRequests.at(0).unansweredExchangeID()
}

// Label returns the label of an SQL text, such as "update outbox", and its effects.
func Label(sql string) sqlwire.Statement { return sqlwire.Label(sqltext.PostgreSQL, sql) }
