package sqlwire

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxLabelBytes is the maximum length of a label.
	maxLabelBytes = 120
	// maxIdentifierBytes is the longest name that Postgres keeps (NAMEDATALEN - 1).
	maxIdentifierBytes = 63
	// maxLabelParts is the maximum number of statements that one label lists. The same limit applies to the writes
	// listed for one statement.
	maxLabelParts = 4
)

// Statement holds the label of an SQL text, and what is known about its effect before the server runs it.
type Statement struct {
	// Label is the short name of the SQL, such as "update outbox". It is in lower case and has no quotes, schema
	// or alias. It is one non-empty line of valid UTF-8, at most 120 bytes long. For several statements, up to
	// four labels are joined with "; ", and consecutive duplicates are removed.
	Label string
	// Accesses lists the tables that the text writes. A statement that writes none adds the first table that it reads.
	Accesses []faults.Access
	// BeginsTransaction is true if the text opens a transaction block and leaves it open.
	BeginsTransaction bool
	// EndsTransaction is true if the text ends a transaction block that was open before. A text that contains both its begin
	// and its commit has neither BeginsTransaction nor EndsTransaction.
	EndsTransaction bool
	// MayChangeData is true if the text may change data. That includes a query that calls an unknown function.
	MayChangeData bool
	// TouchesNoData is true if the text neither reads nor changes data, like begin, set, show, savepoint, a select without
	// a table, or an advisory lock.
	TouchesNoData bool

	// AsksWhetherReadOnly is true if the text may ask the server whether it is read-only or a standby.
	AsksWhetherReadOnly bool

	DeallocatesAll bool // DEALLOCATE ALL or DISCARD ALL
	// TraitsPerStatement holds the traits of each statement in the SQL text.
	TraitsPerStatement []Traits
	// NameToPrepare is the name that an SQL PREPARE defines, and the field StatementToPrepare holds the statement with that
	// name. NameToExecute is the name of the statement that an SQL EXECUTE runs. DeallocatedNames are the names of
	// the statements that a DEALLOCATE drops.
	NameToPrepare      string
	StatementToPrepare *Statement
	NameToExecute      string
	DeallocatedNames   []string
	// SQLHash is a hash of the SQL text, or 0 if the codec saw only a part of the text.
	SQLHash uint64
	// Fingerprint is the result of [FingerprintOf] for the text.
	Fingerprint uint32
}

// Traits is a set of flags that describe one statement.
type Traits uint32

const (
	BeginsTransaction    Traits = 1 << iota // opens a transaction block
	EndsTransaction                         // ends a transaction block
	ChainsTransaction                       // ends a block and opens the next, as AND CHAIN does
	RollsBackToSavepoint                    // has the command tag ROLLBACK, but does not end the transaction
	MayChangeData                           // may change data
	ChangesUncountedRows                    // changes rows that the row count in its command tag does not include
	TouchesNoData                           // neither reads nor changes data
	ReadsData                               // only reads, as far as the SQL text shows
	LocksRows                               // has FOR UPDATE or a similar clause
	RollsBack                               // is a ROLLBACK, of the transaction or to a savepoint

	// Only statements of MySQL have the remaining traits, because its replies do not name the command.

	CommitsImplicitly   // commits an open transaction before it runs, as DDL and BEGIN do
	EnablesAutocommit   // commits an open transaction if autocommit was off
	DisablesAutocommit  // makes the following statements open a transaction
	RunsProgram         // may return any number of result sets before its own result, as CALL does
	SharesRowLocks      // locks rows only for reading
	ControlsXA          // is one of the XA statements
	PreparesTransaction // is XA PREPARE
	ResolvesPrepared    // is XA COMMIT or XA ROLLBACK
)

// TraitsAt returns the traits of the i-th statement, or 0 if they are not known.
func (s *Statement) TraitsAt(i int) Traits {
	if s == nil || i >= len(s.TraitsPerStatement) {
		return 0
	}
	return s.TraitsPerStatement[i]
}

// Label parses an SQL text and returns its label and its effects. It never fails. An unknown statement gets its
// first word as its label, and a text without any word gets "statement" or "empty".
func Label(dialect sqltext.Dialect, sql string) Statement {
	return (&Labeller{Dialect: dialect}).parseUncached(sql)
}

// maxReusedTokenBufferSize is the largest token buffer that a labeller keeps for reuse.
const maxReusedTokenBufferSize = 1 << 10

// Labeller computes the labels of SQL texts, and reuses its buffers between calls.
type Labeller struct {
	Dialect sqltext.Dialect

	tokens []token
	cache  statementCache
}

// Label is like the function [Label].
func (r *Labeller) Label(sql string) Statement {
	if r.Dialect.IsMySQL() { // a number can matter there, as in SET autocommit = 1
		return r.parseUncached(sql)
	}
	s, known := r.cache.lookUp(sql)
	if !known {
		s = r.parseUncached(sql)
		r.cache.store(s)
	}
	return s
}

func (r *Labeller) parseUncached(sql string) Statement {
	var (
		all    Statement
		labels labelList
		open   bool
		more   bool
	)
	tokens := r.tokens
	lex := lexer{dialect: r.Dialect, sql: sql}
	lower := lowerASCII(sql)
	all.TouchesNoData = true
	for {
		if tokens, more = lex.nextStatement(tokens); !more {
			break
		}
		if len(tokens) == 0 {
			continue // nothing between two semicolons
		}
		p := parser{isMySQL: r.Dialect.IsMySQL(), sql: sql, lowerCaseSQL: lower, tokens: tokens}
		label, t := p.labelStatement(0, &all)
		labels.add(label)
		if t&TouchesNoData == 0 {
			all.Accesses = append(all.Accesses, p.accesses...)
		}
		if t&EndsTransaction != 0 {
			all.EndsTransaction = all.EndsTransaction || !open
			open = t&ChainsTransaction != 0
		}
		if t&BeginsTransaction != 0 {
			open = true
		}
		all.MayChangeData = all.MayChangeData || t&MayChangeData != 0
		all.TouchesNoData = all.TouchesNoData && t&TouchesNoData != 0
		all.TraitsPerStatement = append(all.TraitsPerStatement, t)
	}
	if r.tokens = tokens; cap(tokens) > maxReusedTokenBufferSize {
		r.tokens = nil
	}
	all.BeginsTransaction = open
	all.AsksWhetherReadOnly = !r.Dialect.IsMySQL() && strings.Contains(lower, "transaction_read_only") || strings.Contains(lower, "pg_is_in_recovery") || strings.Contains(lower, "in_hot_standby") ||
		r.Dialect.IsMySQL() && asksWhetherMySQLIsReadOnly(lower)
	if all.Label = labels.join("; "); all.Label == "" {
		all.Label = "empty"
		all.TraitsPerStatement = []Traits{TouchesNoData}
	}
	return all
}

// labelList is a list of up to maxLabelParts labels without consecutive duplicates.
type labelList struct {
	labels        [maxLabelParts]string
	count         int
	hasOverflowed bool
}

func (l *labelList) add(label string) {
	switch {
	case l.count > 0 && l.labels[l.count-1] == label && !l.hasOverflowed:
	case l.count == maxLabelParts:
		l.hasOverflowed = true
	default:
		l.labels[l.count] = label
		l.count++
	}
}

func (l *labelList) join(by string) string {
	s := strings.Join(l.labels[:l.count], by)
	if l.hasOverflowed {
		s += by + "..."
	}
	return truncate(s, maxLabelBytes)
}

// truncate shortens s to limit bytes without splitting a rune.
func truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	i := limit - len("...")
	for i > 0 && !utf8.RuneStart(s[i]) {
		i--
	}
	return s[:i] + "..."
}

// lowerASCII converts the ASCII letters of s to lower case. All byte offsets stay the same.
func lowerASCII(s string) string {
	upper := func(b byte) bool { return b >= 'A' && b <= 'Z' }
	for i := range len(s) {
		if !upper(s[i]) {
			continue
		}
		var b strings.Builder
		b.Grow(len(s))
		for i := range len(s) {
			if upper(s[i]) {
				b.WriteByte(s[i] | 0x20)
			} else {
				b.WriteByte(s[i])
			}
		}
		return b.String()
	}
	return s
}

// normalizeName converts an identifier to the form that labels use.
func normalizeName(s string) string {
	plain := len(s) <= maxIdentifierBytes
	for i := 0; plain && i < len(s); i++ {
		b := s[i]
		plain = b == '_' || b >= 'a' && b <= 'z' || b >= '0' && b <= '9'
	}
	if plain {
		return s
	}
	return frame.OneLine(strings.Map(func(r rune) rune {
		if r == '"' || r == '\\' {
			return '_'
		}
		return unicode.ToLower(r)
	}, s), maxIdentifierBytes)
}

// Commits reports whether the statement is a COMMIT or a PREPARE TRANSACTION. Both end the transaction if they fail.
func (t Traits) Commits() bool { return t&(EndsTransaction|RollsBack) == EndsTransaction }

// MayNeedWriteAccess reports whether a read-only server may refuse the statement.
func (t Traits) MayNeedWriteAccess() bool {
	return t&(MayChangeData|LocksRows) != 0 || t&(ReadsData|TouchesNoData) == 0
}

// HasStatement reports whether one of the statements has the trait.
func (s *Statement) HasStatement(trait Traits) bool {
	return s != nil && slices.ContainsFunc(s.TraitsPerStatement, func(t Traits) bool { return t&trait != 0 })
}
