package testservers

import (
	"bytes"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// This file watches what the log of a database lacks: rollbacks, open transactions, and messages.

// tap decodes the bytes of one connection as they pass. It ends at the first that it cannot read.
type tap struct {
	// see also gets the frame of the event.
	see func(frame.Event, []byte)
	// seeRequest may be nil. It gets each frame of the client, before any event of that frame.
	seeRequest func([]byte)

	mu     sync.Mutex
	codec  frame.Conversation
	unread [2][]byte // by direction
}

func (t *tap) read(from frame.Direction, p []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.codec == nil {
		return
	}
	t.unread[from] = append(t.unread[from], p...)
	for len(t.unread[from]) > 0 {
		length, err := t.codec.Split(from, t.unread[from])
		if err == nil && (length == 0 || length > len(t.unread[from])) {
			return
		}
		var events []frame.Event
		if err == nil {
			events, err = t.codec.Read(from, t.unread[from][:min(length, frame.MaxRead)])
		}
		if err != nil {
			t.codec, t.unread = nil, [2][]byte{}
			return
		}
		if from == frame.FromClient && t.seeRequest != nil {
			t.seeRequest(t.unread[from][:length])
		}
		for _, e := range events {
			t.see(e, t.unread[from][:length])
		}
		t.unread[from] = t.unread[from][length:]
	}
}

// traffic is safe for concurrent use.
type traffic struct {
	// now is on the clock of the database.
	now func() time.Time
	// trace may be nil.
	trace *Trace

	mu                 sync.Mutex
	sent               []transaction.Sent
	rolledBack, locked []string
	// insertsByTap has the tables into which the open transaction of each connection has inserted.
	insertsByTap map[*tap][]string
}

// tapDatabase returns the tap for a connection, and what to call at its end.
func (t *traffic) tapDatabase(codec frame.Conversation, clientPort int) (_ *tap, end func()) {
	held := &locks{}
	own := &tap{codec: codec, seeRequest: held.readRequest}
	var requested []string
	trace := t.trace.followTransactions(clientPort, t.now)
	own.see = func(e frame.Event, sent []byte) {
		trace(e, sent)
		held.noteAccesses(e.Accesses)
		for _, access := range lists.Keep(e.Accesses, isInsert) {
			requested = append(requested, access.Table)
		}
		if e.Kind != frame.Reply {
			return
		}
		if e.Error == "" {
			t.noteInserts(own, requested)
		}
		requested = nil
		if !e.InTransaction {
			if held.endTransaction() {
				t.noteLock(own)
			}
			t.endTransaction(own, e.TransactionOutcome != history.EndedRollback)
		}
	}
	return own, func() { t.endTransaction(own, false) }
}

func isInsert(a faults.Access) bool { return label.Of(a.String()).Kind() == label.KindInsert }

func isWrite(a faults.Access) bool { return label.Of(a.String()).OnlyWrittenTable() != "" }

func (t *traffic) noteInserts(of *tap, tables []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, table := range tables {
		t.insertsByTap[of] = lists.AppendNew(t.insertsByTap[of], table)
	}
}

func (t *traffic) noteLock(of *tap) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, table := range t.insertsByTap[of] {
		t.locked = lists.AppendNew(t.locked, bareName(table))
	}
}

func (t *traffic) endTransaction(of *tap, isCommitted bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, table := range t.insertsByTap[of] {
		if !isCommitted {
			t.rolledBack = lists.AppendNew(t.rolledBack, table)
		}
	}
	delete(t.insertsByTap, of)
}

func (t *traffic) tapBroker(codec frame.Conversation, clientPort int) *tap {
	const maxMessages, maxBodyBytes = 10_000, 16 << 10
	return &tap{codec: codec, see: func(e frame.Event, bytesOfFrame []byte) {
		isOnItsWay := e.Kind == frame.Request || e.Kind == frame.OneWay
		if !isOnItsWay || e.Message == nil || !label.KindOf(e.Label).IsPublish() {
			return
		}
		sent := transaction.Sent{Message: recorder.MessageOf(e.Message), At: t.now()}
		sent.Body = bytes.Clone(sent.Body[:min(len(sent.Body), maxBodyBytes)])
		t.trace.noteMessage(sent.At, clientPort, bytesOfFrame)
		t.mu.Lock()
		defer t.mu.Unlock()
		for _, tables := range t.insertsByTap {
			sent.OpenInserts = append(sent.OpenInserts, lists.Map(tables, bareName)...)
		}
		if len(t.sent) < maxMessages {
			t.sent = append(t.sent, sent)
		}
	}}
}

func (t *traffic) addTo(s *Seen) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.Sent, s.RolledBackTables, s.LockedTables = slices.Clip(t.sent), slices.Clip(t.rolledBack), slices.Clip(t.locked)
}
