package pgwire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// These codes identify the packets that a client may send instead of a startup message.
const (
	codeCancel = 80877102
	codeSSL    = 80877103
	codeGSS    = 80877104
)

// readStartup decodes a startup packet, which has no type byte.
func (c *Conversation) readStartup(f []byte) ([]frame.Event, error) {
	if len(f) < 8 {
		return nil, fmt.Errorf("postgres: a start-up packet of %d bytes", len(f))
	}
	if c.started {
		return nil, errors.New("postgres: a start-up packet in mid-conversation")
	}
	switch code := binary.BigEndian.Uint32(f[4:]); {
	case code == codeSSL, code == codeGSS:
		c.encryptionRequests++
		return c.partEvent(frame.FromClient, 0), nil
	case code == codeCancel:
		return []frame.Event{{Kind: frame.Part, Cancel: true}}, nil
	case code>>16 == 3:
		c.started = true
		return c.request(connecting, nil, 0, "connect"), nil
	default:
		return nil, fmt.Errorf("postgres: protocol %d.%d is not known", code>>16, code&0xffff)
	}
}

// readClientMessage decodes a client message that has a type byte.
func (c *Conversation) readClientMessage(tag byte, body []byte) []frame.Event {
	c.started = true
	switch tag {
	case 'P':
		name, rest := cstring(body)
		sql, _ := cstring(rest)
		remember(c.statements, name, c.parseStatement(sql))
	case 'B':
		portal, rest := cstring(body)
		name, rest := cstring(rest)
		remember(c.portals, portal, c.newPortal(c.statements[string(name)], rest))
	case 'C':
		if len(body) > 0 {
			name, _ := cstring(body[1:])
			switch body[0] {
			case 'S':
				delete(c.statements, string(name))
			case 'P':
				delete(c.portals, string(name))
			}
		}
	case 'E':
		name, rest := cstring(body)
		p, known := c.portals[string(name)]
		if known && p.requestHash != 0 {
			again := p
			again.requestHash = 0
			c.portals[string(name)] = again
			p.requestHash = c.idleReads.hashBytes(p.requestHash, rest)
		}
		return c.request(executing, p.statement, p.requestHash, "execute")
	case 'Q':
		sql, _ := cstring(body)
		s := c.parseStatement(sql)
		if s.Label == startReplication && !c.truncated {
			s.stream = parseStartReplication(string(sql))
		}
		return c.request(querying, s, s.sqlHash, "")
	case 'F':
		return c.request(querying, &Statement{Label: "function call", Changes: true, parts: []trait{changes}}, 0, "")
	case 'S':
		if c.unsynced && !c.skipping && c.queue.len() == 0 {
			return c.startSyncExchange()
		}
		return c.partEvent(frame.FromClient, c.sync())
	case 'd':
		if !c.streaming {
			return c.partEvent(frame.FromClient, c.copyExchange())
		}
		if len(body) > 0 && body[0] == 'r' {
			return c.oneWayEvent(frame.FromClient, c.readStatusUpdate(body))
		}
	case 'c', 'f':
		c.copyIn = false
		return c.partEvent(frame.FromClient, c.copyExchange())
	case 'p':
		return c.partEvent(frame.FromClient, c.queue.at(0).exchangeID())
	}
	return c.partEvent(frame.FromClient, 0)
}

// parseStatement reads the SQL of a message.
func (c *Conversation) parseStatement(sql []byte) *Statement {
	s := c.labeller.label(string(sql))
	if !c.truncated {
		s.sqlHash = c.idleReads.hashBytes(1, sql)
		if s.prepared != nil {
			s.prepared.sqlHash = s.sqlHash
		}
	}
	return &s
}

// newPortal returns the portal that a Bind creates from a statement, its parameters and their formats.
func (c *Conversation) newPortal(s *Statement, parameters []byte) portal {
	p := portal{statement: s}
	if s != nil && s.sqlHash != 0 && !c.truncated {
		p.requestHash = c.idleReads.hashBytes(s.sqlHash, parameters)
	}
	return p
}

// request records a new request and returns its event. The parameter requestHash is a hash of the statement and
// its parameters, or 0 if they are unknown.
func (c *Conversation) request(k requestKind, s *Statement, requestHash uint64, label string) []frame.Event {
	if s != nil && s.execute != "" && len(s.parts) == 1 && c.statements[s.execute] != nil {
		s = c.statements[s.execute]
		if requestHash = c.idleReads.hashPair(requestHash, s.sqlHash); s.sqlHash == 0 {
			requestHash = 0
		}
	}
	if !s.onlyReads() {
		requestHash = 0
	}
	if s != nil {
		label = s.Label
	}
	c.exchanges++
	event := frame.Event{Kind: frame.Request, Exchange: c.exchanges, Label: label}
	if s != nil {
		if s.End {
			event.End, event.Idle = true, c.transactionIsIdle()
			c.open, c.busy = false, false
			c.transaction++
		}
		if s.Begin {
			event.Begin = true
			if !c.open {
				c.open, c.busy = true, false
				c.transaction++
			}
		}
		c.updatePrepared(s)
	}
	c.queue.push(pendingRequest{
		kind: k, exchange: c.exchanges, label: label, statement: s,
		transaction: c.transaction, rows: -1, requestHash: requestHash,
	})
	return c.singleEvent(frame.FromClient, event)
}

// updatePrepared updates the map of prepared statements for a PREPARE or DEALLOCATE. The updates happen in the
// order of the requests, just as on the server.
func (c *Conversation) updatePrepared(s *Statement) {
	if s.prepared != nil {
		remember(c.statements, []byte(s.prepare), s.prepared)
	}
	for _, name := range s.deallocates {
		delete(c.statements, name)
	}
	if s.deallocatesAll {
		clear(c.statements)
	}
}

// transactionIsIdle reports whether the open transaction has done nothing so far. A statement that is not answered yet counts
// as work.
func (c *Conversation) transactionIsIdle() bool {
	if c.busy {
		return false
	}
	for i := range c.queue.len() {
		e := c.queue.at(i)
		if e.kind == syncing || e.kind == alreadyAnswered || e.transaction != c.transaction {
			continue
		}
		if e.statement == nil || !e.statement.Quiet {
			return false
		}
	}
	return true
}

// sync records a Sync message, and returns the number of the request that the Sync commits.
func (c *Conversation) sync() uint64 {
	if c.copyIn {
		return c.copyExchange()
	}
	last := c.queue.at(c.queue.len() - 1)
	exchange := uint64(0)
	if last != nil && last.kind == executing {
		exchange = last.exchange
	}
	c.queue.push(pendingRequest{kind: syncing})
	return exchange
}

// startSyncExchange records a Sync as a separate request, when all statements before it have been answered. A
// driver that uses a fetch size sends such a Sync. The Sync commits the statements, and the server answers with
// ReadyForQuery.
func (c *Conversation) startSyncExchange() []frame.Event {
	events := c.request(querying, nil, 0, "sync")
	events[0].End, events[0].Idle = true, !c.worked
	return events
}

func (c *Conversation) copyExchange() uint64 {
	if c.copying != 0 {
		return c.copying
	}
	return c.queue.at(0).exchangeID()
}
