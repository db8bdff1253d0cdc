package label

import (
	"regexp"
	"slices"
	"strings"
)

// This file has the questions about a request to a database that its kind does not answer.

var (
	// writeStatement matches a statement that changes only the table in its label.
	writeStatement = regexp.MustCompile(`^(insert|update|delete) ([a-z0-9_]+)$`)
	// readOnlyStatement matches a statement that writes no row, and calls nothing that could.
	readOnlyStatement = regexp.MustCompile(`^(connect|ping|begin|start|set|show|listen|unlisten|notify|savepoint|release|commit|end|deallocate|discard|select( [a-z0-9_]+)?)$`)
)

// cutMark stands for the statements that a long label leaves out.
const cutMark = "..."

// HasObject reports whether words follow the verb, such as a table or a function. A pool's ping has none.
func (l Label) HasObject() bool { return l.WordsAfterVerb() != "" }

// IsOneStatement reports whether the request has no second statement.
func (l Label) IsOneStatement() bool { return !l.contains(";") }

// NamesTable reports whether any statement of the request names the table.
func (l Label) NamesTable(table string) bool {
	return slices.Contains(strings.FieldsFunc(string(l), func(r rune) bool { return r == ' ' || r == ',' || r == ';' }), table)
}

// Words returns the verbs and the names of all statements. A qualified name gives a word for each of its parts.
func (l Label) Words() []string {
	return strings.FieldsFunc(string(l), func(r rune) bool { return strings.ContainsRune(" .;", r) })
}

// LastWord returns the table of the last statement, or its verb if it has no table.
func (l Label) LastWord() string { return string(l[strings.LastIndexByte(string(l), ' ')+1:]) }

// WritingStatements returns the request's statements that write rows of a table.
func (l Label) WritingStatements() []Label {
	return slices.DeleteFunc(l.Statements(), func(s Label) bool { return !s.Kind().WritesRows() })
}

// OnlyWrittenTable returns the table of an insert, an update or a delete that changes no other table, or else "".
func (l Label) OnlyWrittenTable() string {
	if m := writeStatement.FindStringSubmatch(string(l)); m != nil {
		return m[2]
	}
	return ""
}

// IsReadOnly reports whether the statement writes no row, and calls nothing that could.
func (l Label) IsReadOnly() bool { return readOnlyStatement.MatchString(string(l)) }

// ReadsCatalog reports whether the request selects from a table or a function of the server itself. The label of
// a query of MySQL's catalog has the schema in place of the table.
func (l Label) ReadsCatalog() bool {
	return slices.ContainsFunc([]Label{"select pg_", "select information_schema", "select performance_schema", "select mysql_schema", "select sys_schema"}, l.hasPrefix)
}

// TouchesNoTable reports whether the request only begins a transaction, deals with a setting, or is a ping.
func (l Label) TouchesNoTable() bool {
	return l == Begin || l == "set" || l == "show" || l == "empty" || l == Ping
}

// CanFindRows reports whether a client may send the request to look for rows. A client inserts, connects, and begins
// and ends transactions for other reasons.
func (l Label) CanFindRows() bool {
	return !slices.Contains([]Label{Connect, Begin, Insert, Commit, Rollback, Sync}, l.verb())
}

// MayOutliveRollback reports whether the request has several statements, calls a function, or acts on a replication
// slot.
func (l Label) MayOutliveRollback() bool {
	return strings.ContainsAny(string(l), ";(") || l.contains("slot")
}

// StaysInTransaction reports whether the statement is of a kind that a rollback undoes.
func (l Label) StaysInTransaction() bool {
	return slices.Contains([]Label{Select, Insert, Update, Delete, Savepoint, Release}, l.verb())
}

// OpensTransaction reports whether the request begins a transaction block.
func (l Label) OpensTransaction() bool { return l.verb() == Begin || l.verb() == "start" }

// EndsTransaction reports whether the exchange is a plain commit or rollback, idle or not.
func (l Label) EndsTransaction() bool {
	return l.WithoutIdle() == Commit || l.WithoutIdle() == Rollback
}

// IsCommitOnly reports whether the request commits and does nothing else. Holding such a request keeps its transaction
// open, with all its rows written.
func (l Label) IsCommitOnly() bool { return l == Commit || l == CommitPrepared }

// MayCommitBlock reports whether a statement of the request can commit an open transaction block. A shortened label may
// hide such a statement.
func (l Label) MayCommitBlock() bool {
	return slices.ContainsFunc(l.Statements(), func(s Label) bool { return slices.Contains([]Label{Commit, "end", "prepare", cutMark}, s.verb()) })
}

// MayPrepareTransaction reports whether a statement of the request may be a PREPARE TRANSACTION. A shortened label may
// hide that statement.
func (l Label) MayPrepareTransaction() bool {
	return l.contains(string(PrepareTransaction)) || strings.HasSuffix(string(l), "; "+cutMark)
}

// IsIdleOnlyByReply reports whether the label is idle, and the proxy cannot know that before the reply.
func (l Label) IsIdleOnlyByReply() bool {
	return l.IsIdle() && !l.EndsTransaction() && l.WithoutIdle() != Sync
}

// TakesAdvisoryLock reports whether the request asks for an advisory lock that lasts as long as its session.
func (l Label) TakesAdvisoryLock() bool {
	return l.contains("advisory_lock") || l.contains(" get_lock(")
}

// CreatesReplicationSlot reports whether the exchange creates a replication slot, by a command or by a function.
func (l Label) CreatesReplicationSlot() bool {
	return l.contains("create_replication_slot") || l.contains("create_logical_replication_slot") || l.contains("copy_logical_replication_slot")
}

// DropsReplicationSlot reports whether the exchange drops a replication slot, by a command or by a function.
func (l Label) DropsReplicationSlot() bool { return l.contains("drop_replication_slot") }

// ReadsSlotBySQL reports whether the request calls a function that reads the changes of a replication slot.
func (l Label) ReadsSlotBySQL() bool { return l.contains("pg_logical_slot") }

// AdvancesSlotBySQL reports whether the request calls a function that moves the position of a replication slot.
func (l Label) AdvancesSlotBySQL() bool {
	return l.contains("pg_replication_slot_advance") || l.contains("pg_logical_slot_get_")
}

// ReadsOwnTable reports whether the request selects from a table of the service, and not from the catalog or a function.
func (l Label) ReadsOwnTable() bool {
	isOfServer := l.ReadsCatalog() || l.contains("()")
	return l.Kind() == KindSelect && l.WithoutIdle().HasObject() && !isOfServer
}
