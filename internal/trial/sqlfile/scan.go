package sqlfile

import (
	"regexp"
	"strings"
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

var (
	dollarTagPattern = regexp.MustCompile(`^\$([\pL_][\pL\pN_]*)?\$`)
	wordPattern      = regexp.MustCompile(`^[\pL_][\pL\pN_$]*`)
)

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
		token := sql[at : at+tokenLength(sql[at:])]
		end := at + len(token)
		switch {
		case token == ";":
			endStatement(end)
		case token[0] == '\\':
			endStatement(at)
			add(psqlCommand, at, end, token)
		case strings.HasPrefix(token, "--") && (start < 0 || sectionMarkerPattern.MatchString(token)): // a section may lack its last semicolon
			endStatement(at)
			add(lineComment, at, end, token)
		case strings.HasPrefix(token, "--"), strings.HasPrefix(token, "/*"), strings.TrimSpace(token) == "":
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

// tokenLength returns the length of the comment, the quoted text, the word or the single byte with which rest begins.
func tokenLength(rest string) int {
	through := func(from int, closing string) int {
		if i := strings.Index(rest[from:], closing); i >= 0 {
			return from + i + len(closing)
		}
		return len(rest)
	}
	switch {
	case strings.HasPrefix(rest, "--"), rest[0] == '\\':
		return through(1, "\n")
	case strings.HasPrefix(rest, "/*"):
		return blockCommentLength(rest)
	case strings.HasPrefix(rest, "E'"), strings.HasPrefix(rest, "e'"):
		return escapedStringLength(rest)
	case rest[0] == '\'', rest[0] == '"': // a doubled quote is read as two texts in a row
		return through(1, rest[:1])
	}
	if tag := dollarTagPattern.FindString(rest); tag != "" {
		return through(len(tag), tag)
	}
	return max(1, len(wordPattern.FindString(rest)))
}

func blockCommentLength(rest string) int {
	depth := 0
	for i := 0; i+1 < len(rest); i++ {
		switch rest[i : i+2] {
		case "/*":
			depth, i = depth+1, i+1
		case "*/":
			if depth, i = depth-1, i+1; depth == 0 {
				return i + 1
			}
		}
	}
	return len(rest)
}

func escapedStringLength(rest string) int {
	for i := len("E'"); i < len(rest); i++ {
		if rest[i] == '\\' || strings.HasPrefix(rest[i:], "''") {
			i++
		} else if rest[i] == '\'' {
			return i + 1
		}
	}
	return len(rest)
}
