package sqlfile

import (
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

var (
	// blockMarkerPattern matches the comments with which goose and sql-migrate enclose a statement that has semicolons.
	blockMarkerPattern = lazyregexp.New(`(?i)^--\s*\+(?:goose|migrate)\s+statement(begin|end)\b`)
	delimiterPattern   = lazyregexp.New("^(?:(?i:delimiter)|\\\\d)[ \t]+['\"`]?([^\\s'\"`]+).*")
	// lineCommandPattern matches a command of the mysql client, which needs no delimiter at the end of its line.
	lineCommandPattern = lazyregexp.New(`^(?i:(?:use|source)[ \t]|\\)`)
	// nextDefinitionPattern matches what follows the last semicolon of a stored program.
	nextDefinitionPattern = lazyregexp.New(`^\s*(?i:create|drop|alter|use|grant)\s`)
)

// mysqlToken is a token that is not blank.
type mysqlToken struct {
	kind       sqltext.Kind
	start, end int
	// text is in lower case. That of a name has no quotes, and that of a string has nothing else.
	text string
}

// mysqlStatement is a statement or a command of the client, without its delimiter.
type mysqlStatement struct {
	start, end int
	tokens     []mysqlToken
	isDown     bool
	// canBeginPart is true outside a DELIMITER and a StatementBegin.
	canBeginPart bool
}

// MySQLStatements is like [Statements] for a text of MySQL.
func MySQLStatements(sql string) (statements []string) {
	for _, s := range splitMySQL(sql) {
		statements = append(statements, sql[s.start:s.end])
	}
	return statements
}

// mysqlScanner splits a file as the mysql client does. It also keeps the blocks of a stored program together without a
// DELIMITER, as the server does for the migration tools that send it a whole file.
type mysqlScanner struct {
	sql        string
	statements []mysqlStatement
	delimiter  string
	// isEnclosed is true between StatementBegin and StatementEnd.
	isEnclosed, isDown bool

	open          mysqlStatement // its end is 0 before its first token
	program       sqltext.StoredProgram
	endsAtLineEnd bool
}

func splitMySQL(sql string) []mysqlStatement {
	s := mysqlScanner{sql: sql, delimiter: ";"}
	for at := len(sql) - len(strings.TrimPrefix(sql, "\ufeff")); at < len(sql); {
		at = s.scan(at)
	}
	s.endStatement()
	return s.statements
}

func (s *mysqlScanner) endStatement() {
	if s.open.isDown = s.isDown; len(s.open.tokens) > 0 {
		s.statements = append(s.statements, s.open)
	}
	s.open, s.program, s.endsAtLineEnd = mysqlStatement{}, sqltext.StoredProgram{}, false
}

// scan reads what begins at the offset, and returns the offset after it.
func (s *mysqlScanner) scan(at int) (end int) {
	rest := s.sql[at:]
	if n := s.terminatorLength(rest); n > 0 {
		s.endStatement()
		return at + n
	}
	kind, end := sqltext.MySQL.Next(s.sql, at)
	if s.open.end == 0 && !kind.IsBlank() {
		if m := delimiterPattern.FindStringSubmatch(rest); m != nil {
			s.delimiter = m[1]
			return at + len(m[0])
		}
		s.endsAtLineEnd = lineCommandPattern.MatchString(rest)
	}
	switch {
	case kind == sqltext.LineComment, strings.HasPrefix(rest, "--") && s.open.end == 0: // the client also takes "--text" for a comment there
		line, _, _ := strings.Cut(rest, "\n")
		s.readComment(line)
		return at + len(line)
	case kind.IsBlank() && kind != sqltext.VersionMark:
		return end
	case kind != sqltext.QuotedName && rest[0] != '\'' && rest[0] != '"':
		if n := strings.Index(s.sql[at:end], s.delimiter); n > 0 { // as in END$$
			end = at + n
		}
	}
	if s.open.end == 0 {
		s.open.start, s.open.canBeginPart = at, s.delimiter == ";" && !s.isEnclosed
	}
	if s.open.end = end; kind != sqltext.VersionMark {
		s.program.Add(s.sql[at:end])
		s.open.tokens = append(s.open.tokens, mysqlToken{kind, at, end, tokenText(s.sql[at:end])})
	}
	return end
}

// terminatorLength returns the length of what ends the open statement at the start of rest, or 0.
func (s *mysqlScanner) terminatorLength(rest string) int {
	switch {
	case s.delimiter != ";" && strings.HasPrefix(rest, s.delimiter):
		return len(s.delimiter)
	case strings.HasPrefix(rest, `\g`), strings.HasPrefix(rest, `\G`):
		return 2
	case rest[0] == '\n' && s.endsAtLineEnd:
		return 1
	case rest[0] != ';' || s.program.IsInBlock():
		return 0
	case s.program.IsProgram && (s.isEnclosed || s.delimiter != ";") && !nextDefinitionPattern.MatchString(rest[1:]):
		return 0 // its body may be an IF without a block around it
	}
	return 1
}

func (s *mysqlScanner) readComment(line string) {
	if marker := sectionMarkerPattern.FindStringSubmatch(line); marker != nil {
		s.endStatement()
		s.isDown = !strings.EqualFold(marker[1]+marker[2], "up")
	} else if marker := blockMarkerPattern.FindStringSubmatch(line); marker != nil {
		s.endStatement()
		s.isEnclosed = strings.EqualFold(marker[1], "begin")
	}
}

func tokenText(token string) string {
	if token[0] == '\'' || token[0] == '"' {
		return "''"
	}
	return strings.ToLower(strings.Trim(token, "`"))
}

// textAt returns the text of the i-th token, or "".
func (s mysqlStatement) textAt(i int) string {
	if i < 0 || i >= len(s.tokens) {
		return ""
	}
	return s.tokens[i].text
}

// text returns the tokens with one space after each.
func (s mysqlStatement) text() string {
	var text strings.Builder
	for _, t := range s.tokens {
		text.WriteString(t.text)
		text.WriteByte(' ')
	}
	return text.String()
}
