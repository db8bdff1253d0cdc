package pgwire

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxLabel is the maximum length of a label.
	maxLabel = 120
	// maxName is the longest name that Postgres keeps (NAMEDATALEN - 1).
	maxName = 63
	// maxListed is the maximum number of statements that one label lists. The same limit applies to the writes
	// listed for one statement.
	maxListed = 4
)

// Statement holds the label of an SQL text, and what is known about its effect before the server runs it.
type Statement struct {
	// Label is the short name of the SQL, such as "update outbox". It is in lower case and has no quotes, schema
	// or alias. It is one non-empty line of valid UTF-8, at most 120 bytes long. For several statements, up to
	// four labels are joined with "; ", and consecutive duplicates are removed.
	Label string
	// Begin is true if the text opens a transaction block and leaves it open.
	Begin bool
	// End is true if the text ends a transaction block that was open before. A text that contains both its begin
	// and its commit has neither Begin nor End.
	End bool
	// Changes is true if the text may change data. That includes a query that calls an unknown function.
	Changes bool
	// Quiet is true if the text neither reads nor changes data, like begin, set, show, savepoint, a select without
	// a table, or an advisory lock.
	Quiet bool

	deallocatesAll bool // DEALLOCATE ALL or DISCARD ALL
	// parts are the traits of the single statements.
	parts []trait
	// prepare is the name that an SQL PREPARE gives to the statement in prepared. executeName is the name that an
	// SQL EXECUTE runs. deallocatedNames are the names that a DEALLOCATE drops.
	prepare     string
	prepared    *Statement
	execute     string
	deallocates []string
	// stream describes the replication stream that a START_REPLICATION command requests.
	stream *stream
	// sqlHash is a hash of the SQL text, or 0 if the codec saw only a part of the text.
	sqlHash uint64
}

// trait is a set of flags that describe one statement.
type trait uint8

const (
	begins     trait = 1 << iota // opens a transaction block
	ends                         // ends a transaction block
	chain                        // ends a block and opens the next, as AND CHAIN does
	rollbackTo                   // has the tag ROLLBACK and ends nothing
	changes                      // may change data
	uncounted                    // changes rows that its tag does not count
	quiet                        // neither reads nor changes data
	reads                        // a query without a visible change, whose result shows all that it did
)

// traitsAt returns the traits of the i-th statement, or 0 if they are not known.
func (s *Statement) traitsAt(i int) trait {
	if s == nil || i >= len(s.parts) {
		return 0
	}
	return s.parts[i]
}

// Label parses an SQL text and returns its label and its effects. It never fails. An unknown statement gets its
// first word as its label, and a text without any word gets "statement" or "empty".
func Label(sql string) Statement { return new(labeller).read(sql) }

// keepTokens is the largest token buffer that a labeller keeps for reuse.
const keepTokens = 1 << 10

// labeller computes the labels of SQL texts, and reuses its buffers between calls.
type labeller struct {
	tokens []token
	cache  statementCache
}

func (r *labeller) label(sql string) Statement {
	s, known := r.cache.lookUp(sql)
	if !known {
		s = r.read(sql)
		r.cache.store(s)
	}
	return s
}

func (r *labeller) read(sql string) Statement {
	var (
		all    Statement
		labels labels
		open   bool
		more   bool
	)
	tokens := r.tokens
	lex := lexer{sql: sql}
	lower := lowerASCII(sql)
	all.Quiet = true
	for {
		if tokens, more = lex.statement(tokens); !more {
			break
		}
		if len(tokens) == 0 {
			continue // nothing between two semicolons
		}
		p := parser{sql: sql, lower: lower, tokens: tokens}
		label, t := p.statement(0, &all)
		labels.add(label)
		if t&ends != 0 {
			all.End = all.End || !open
			open = t&chain != 0
		}
		if t&begins != 0 {
			open = true
		}
		all.Changes = all.Changes || t&changes != 0
		all.Quiet = all.Quiet && t&quiet != 0
		all.parts = append(all.parts, t)
	}
	if r.tokens = tokens; cap(tokens) > keepTokens {
		r.tokens = nil
	}
	all.Begin = open
	if all.Label = labels.join("; "); all.Label == "" {
		all.Label = "empty"
		all.parts = []trait{quiet}
	}
	return all
}

// labels is a list of up to maxLabelParts labels without consecutive duplicates.
type labels struct {
	list [maxListed]string
	n    int
	more bool
}

func (l *labels) add(label string) {
	switch {
	case l.n > 0 && l.list[l.n-1] == label && !l.more:
	case l.n == maxListed:
		l.more = true
	default:
		l.list[l.n] = label
		l.n++
	}
}

func (l *labels) join(by string) string {
	s := strings.Join(l.list[:l.n], by)
	if l.more {
		s += by + "..."
	}
	return truncate(s, maxLabel)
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
	plain := len(s) <= maxName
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
	}, s), maxName)
}
