package pgwire

import (
	"strings"
	"unicode"
	"unicode/utf8"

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

	// asksWhetherReadOnly is true if the text may ask the server whether it is read-only or a standby.
	asksWhetherReadOnly bool

	deallocatesAll bool // DEALLOCATE ALL or DISCARD ALL
	// traitsPerStatement holds the traits of each statement in the SQL text.
	traitsPerStatement []statementTraits
	// nameToPrepare is the name that an SQL PREPARE defines, and the field statementToPrepare holds the statement with that
	// name. nameToExecute is the name of the statement that an SQL EXECUTE runs. deallocatedNames are the names of
	// the statements that a DEALLOCATE drops.
	nameToPrepare      string
	statementToPrepare *Statement
	nameToExecute      string
	deallocatedNames   []string
	// replicationRequest describes the replication stream that a START_REPLICATION command requests.
	replicationRequest *replicationRequest
	// sqlHash is a hash of the SQL text, or 0 if the codec saw only a part of the text.
	sqlHash uint64
	// fingerprint is the result of [fingerprintOf] for the text.
	fingerprint uint32
}

// statementTraits is a set of flags that describe one statement.
type statementTraits uint16

const (
	beginsTransaction    statementTraits = 1 << iota // opens a transaction block
	endsTransaction                                  // ends a transaction block
	chainsTransaction                                // ends a block and opens the next, as AND CHAIN does
	rollsBackToSavepoint                             // has the command tag ROLLBACK, but does not end the transaction
	mayChangeData                                    // may change data
	changesUncountedRows                             // changes rows that the row count in its command tag does not include
	touchesNoData                                    // neither reads nor changes data
	readsData                                        // only reads, as far as the SQL text shows
	locksRows                                        // has FOR UPDATE or a similar clause
	rollsBack                                        // is a ROLLBACK, of the transaction or to a savepoint
)

// traitsAt returns the traits of the i-th statement, or 0 if they are not known.
func (s *Statement) traitsAt(i int) statementTraits {
	if s == nil || i >= len(s.traitsPerStatement) {
		return 0
	}
	return s.traitsPerStatement[i]
}

// Label parses an SQL text and returns its label and its effects. It never fails. An unknown statement gets its
// first word as its label, and a text without any word gets "statement" or "empty".
func Label(sql string) Statement { return new(labeller).parseUncached(sql) }

// maxReusedTokenBufferSize is the largest token buffer that a labeller keeps for reuse.
const maxReusedTokenBufferSize = 1 << 10

// labeller computes the labels of SQL texts, and reuses its buffers between calls.
type labeller struct {
	tokens []token
	cache  statementCache
}

func (r *labeller) label(sql string) Statement {
	s, known := r.cache.lookUp(sql)
	if !known {
		s = r.parseUncached(sql)
		r.cache.store(s)
	}
	return s
}

func (r *labeller) parseUncached(sql string) Statement {
	var (
		all    Statement
		labels labelList
		open   bool
		more   bool
	)
	tokens := r.tokens
	lex := lexer{sql: sql}
	lower := lowerASCII(sql)
	all.TouchesNoData = true
	for {
		if tokens, more = lex.nextStatement(tokens); !more {
			break
		}
		if len(tokens) == 0 {
			continue // nothing between two semicolons
		}
		p := parser{sql: sql, lowerCaseSQL: lower, tokens: tokens}
		label, t := p.labelStatement(0, &all)
		labels.add(label)
		if t&endsTransaction != 0 {
			all.EndsTransaction = all.EndsTransaction || !open
			open = t&chainsTransaction != 0
		}
		if t&beginsTransaction != 0 {
			open = true
		}
		all.MayChangeData = all.MayChangeData || t&mayChangeData != 0
		all.TouchesNoData = all.TouchesNoData && t&touchesNoData != 0
		all.traitsPerStatement = append(all.traitsPerStatement, t)
	}
	if r.tokens = tokens; cap(tokens) > maxReusedTokenBufferSize {
		r.tokens = nil
	}
	all.BeginsTransaction = open
	all.asksWhetherReadOnly = strings.Contains(lower, "transaction_read_only") || strings.Contains(lower, "pg_is_in_recovery") || strings.Contains(lower, "in_hot_standby")
	if all.Label = labels.join("; "); all.Label == "" {
		all.Label = "empty"
		all.traitsPerStatement = []statementTraits{touchesNoData}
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
