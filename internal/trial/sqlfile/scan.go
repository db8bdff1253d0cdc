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
}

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
	start := -1 // of the open statement
	add := func(kind pieceKind, start, end int, text string) {
		pieces = append(pieces, piece{kind, start, end, strings.Join(strings.Fields(text), " ")})
	}
	endStatement := func(end int) {
		if start >= 0 {
			add(statement, start, end, text.String())
		}
		start = -1
		text.Reset()
	}
	for at := 0; at < len(sql); {
		kind, end := nextToken(sql, at)
		token := sql[at:end]
		switch {
		case token == ";":
			endStatement(end)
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
		}
		at = end
	}
	endStatement(len(sql))
	return pieces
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
