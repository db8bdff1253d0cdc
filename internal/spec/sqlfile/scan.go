package sqlfile

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

type pieceKind int

const (
	statement   pieceKind = iota
	lineComment           // only one that stands between two statements
	psqlCommand           // from a backslash to the end of its line
)

// piece is a statement, a comment or a command of psql, from the byte start to the byte before end.
type piece struct {
	kind       pieceKind
	start, end int
	// text has single spaces. That of a statement has no comments and no final semicolon.
	text string
	// rows are the lines that follow a COPY FROM stdin.
	rows string
	// hasOpenRows means that the text has ended before these lines did.
	hasOpenRows bool
}

// endOfRows is the line after the rows of a COPY.
const endOfRows = `\.`

// Statements returns the statements of a text as they are written, without their semicolons.
func Statements(sql string) (statements []string) {
	for _, p := range splitIntoPieces(sql) {
		if p.kind != lineComment {
			statements = append(statements, strings.TrimSpace(strings.TrimSuffix(sql[p.start:p.end], ";")))
		}
	}
	return statements
}

// splitIntoPieces returns the pieces of a file in order. A quote that never ends takes the rest of the file.
func splitIntoPieces(sql string) (pieces []piece) {
	var text strings.Builder
	var open nesting
	start := -1 // of the open statement
	add := func(kind pieceKind, start, end int, text string) {
		pieces = append(pieces, piece{kind: kind, start: start, end: end, text: strings.Join(strings.Fields(text), " ")})
	}
	endStatement := func(end int) {
		if start >= 0 {
			add(statement, start, end, text.String())
		}
		start, open = -1, nesting{}
		text.Reset()
	}
	for at := 0; at < len(sql); {
		kind, end := nextToken(sql, at)
		token := sql[at:end]
		switch {
		case token == ";" && !open.isInside():
			hasText := start >= 0
			if endStatement(end); hasText && copyFromStdinPattern.MatchString(pieces[len(pieces)-1].text) {
				last := &pieces[len(pieces)-1]
				last.rows, end, last.hasOpenRows = rowsOfCopy(sql, end)
			}
		case token[0] == '\\':
			endStatement(at)
			add(psqlCommand, at, end, token)
		case kind == sqltext.LineComment && (start < 0 || sectionMarkerPattern.MatchString(token)): // a section may lack its last semicolon
			endStatement(at)
			add(lineComment, at, end, token)
		case kind.IsBlank():
			text.WriteByte(' ')
		default:
			if text.WriteString(token); start < 0 {
				start = at
			}
			open.add(kind, token)
		}
		at = end
	}
	endStatement(len(sql))
	return pieces
}

// nesting follows the parts of a statement in which a semicolon does not end it: the parentheses around the actions of a
// rule, and the body of a function between BEGIN ATOMIC and END.
type nesting struct {
	parentheses, blocks int
	previousToken       string
}

func (n *nesting) isInside() bool { return n.parentheses > 0 || n.blocks > 0 }

func (n *nesting) add(kind sqltext.Kind, token string) {
	switch {
	case kind == sqltext.OpenParen:
		n.parentheses++
	case kind == sqltext.CloseParen:
		n.parentheses--
	case n.parentheses > 0, n.previousToken == ".", strings.EqualFold(n.previousToken, "as"): // a name may be a keyword here
	case strings.EqualFold(n.previousToken, "begin") && strings.EqualFold(token, "atomic"), n.blocks > 0 && strings.EqualFold(token, "case"):
		n.blocks++
	case n.blocks > 0 && strings.EqualFold(token, "end"):
		n.blocks--
	}
	n.previousToken = token
}

// rowsOfCopy returns the lines after the one in which a COPY ends, up to the line \. or the end of the file.
func rowsOfCopy(sql string, statementEnd int) (rows string, end int, isOpen bool) {
	_, rest, _ := strings.Cut(sql[statementEnd:], "\n")
	start := len(sql) - len(rest)
	end = start
	for line := range strings.Lines(rest) {
		if strings.TrimRight(line, "\r\n") == endOfRows {
			return sql[start:end], end + len(line), false
		}
		end += len(line)
	}
	return rest, end, true
}

// nextToken is like [sqltext.Next], but a command of psql is one token.
func nextToken(sql string, at int) (kind sqltext.Kind, end int) {
	if sql[at] != '\\' {
		return sqltext.Next(sql, at)
	}
	if n := strings.IndexByte(sql[at:], '\n'); n >= 0 {
		return sqltext.Other, at + n + 1
	}
	return sqltext.Other, len(sql)
}
