package testservers

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// A service may make its writers take turns, so that their ids are in commit order. The log of a database has no lock, so this file
// looks for them in the statements.

var (
	transactionLockPattern = lazyregexp.New(`(?i)advisory_xact_lock\s*\(|\block\s+(tables?\b|\S+\s+in\s)`)
	sessionLockPattern     = lazyregexp.New(`(?i)(advisory_lock|\bget_lock)\s*\(`)
	sessionUnlockPattern   = lazyregexp.New(`(?i)advisory_unlock|\brelease_(all_)?lock`)
	rowLockPattern         = lazyregexp.New(`(?i)\bfor\s+(no\s+key\s+)?update\b`)
)

// locks follows those of one connection.
type locks struct {
	isHeldBySession bool
	ofTransaction
}

type ofTransaction struct {
	isHeld bool
	// willLockRows lasts from the text of a statement until its tables are known.
	willLockRows                bool
	lockedTables, writtenTables []string
}

func (l *locks) readRequest(sent []byte) {
	const maxStatementBytes = 32 << 10
	text := string(sent[:min(len(sent), maxStatementBytes)])
	l.isHeld = l.isHeld || transactionLockPattern.MatchString(text)
	l.willLockRows = l.willLockRows || rowLockPattern.MatchString(text)
	l.isHeldBySession = sessionLockPattern.MatchString(text) || l.isHeldBySession && !sessionUnlockPattern.MatchString(text)
}

func (l *locks) noteAccesses(accesses []faults.Access) {
	for _, a := range accesses {
		if isWrite(a) {
			l.writtenTables = lists.AppendNew(l.writtenTables, a.Table)
		} else if l.willLockRows {
			l.lockedTables = lists.AppendNew(l.lockedTables, a.Table)
		}
	}
	l.willLockRows = l.willLockRows && len(accesses) == 0
}

// endTransaction reports whether the transaction has held a lock that none of its changes takes.
func (l *locks) endTransaction() bool {
	ended := l.ofTransaction
	l.ofTransaction = ofTransaction{}
	return l.isHeldBySession || ended.isHeld || slices.ContainsFunc(ended.lockedTables, func(table string) bool { return !slices.Contains(ended.writtenTables, table) })
}
