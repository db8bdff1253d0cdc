package pgwire

import (
	"strings"
	"unicode/utf8"
)

// tokenKind is the type of an SQL token. It distinguishes only the types that matter for labels.
type tokenKind uint8

const (
	// otherToken is a sequence of literals, parameters, commas and operators.
	otherToken tokenKind = iota
	wordToken
	quotedNameToken // a quoted identifier; its text is without the quotes
	dotToken
	openParenToken
	closeParenToken
)

// token is a piece of SQL between two byte offsets.
type token struct {
	kind       tokenKind
	start, end int
	// closingParenIndex is set for an opening parenthesis, and is the index of the matching closing parenthesis. If there is
	// no matching one, it is the total number of tokens.
	closingParenIndex int
}

// lexer splits SQL into statements and tokens. It follows the chapter "SQL Syntax" of the PostgreSQL manual, with
// standard_conforming_strings on.
type lexer struct {
	sql    string
	offset int
}

// nextStatement returns the tokens up to the next semicolon. It returns false at the end of the text. The tokens are
// valid until the next call.
func (l *lexer) nextStatement(tokens []token) ([]token, bool) {
	tokens = tokens[:0]
	var open []int // the indexes of the opening parentheses that are not closed yet
	body := 0      // the nesting depth inside a BEGIN ATOMIC ... END function body
	for l.offset < len(l.sql) {
		kind, start, end := l.nextToken()
		if end == start {
			continue // space or a comment
		}
		switch kind {
		case otherToken:
			if l.sql[start] == ';' && len(open) == 0 && body == 0 {
				return tokens, true
			}
			if n := len(tokens); n > 0 && tokens[n-1].kind == otherToken {
				tokens[n-1].end = end
				continue
			}
		case openParenToken:
			open = append(open, len(tokens))
		case closeParenToken:
			if len(open) == 0 {
				kind = otherToken
				break
			}
			tokens[open[len(open)-1]].closingParenIndex = len(tokens)
			open = open[:len(open)-1]
		case wordToken:
			body += functionBodyDepthChange(l.sql, tokens, l.sql[start:end], body)
		case quotedNameToken:
			start, end = start+1, end-1
			end = max(start, end)
		}
		tokens = append(tokens, token{kind: kind, start: start, end: end})
	}
	for _, i := range open {
		tokens[i].closingParenIndex = len(tokens)
	}
	return tokens, len(tokens) > 0
}

// functionBodyDepthChange returns how the word w changes the nesting depth inside a BEGIN ATOMIC function body (PostgreSQL 14
// and later). A semicolon inside such a body does not end the statement.
func functionBodyDepthChange(sql string, tokens []token, w string, depth int) int {
	if len(tokens) == 0 {
		return 0
	}
	first, last := tokens[0], tokens[len(tokens)-1]
	if first.kind != wordToken || first.end-first.start != len("create") || !strings.EqualFold(sql[first.start:first.end], "create") {
		return 0
	}
	switch {
	case depth == 0:
		if strings.EqualFold(w, "atomic") && strings.EqualFold(sql[last.start:last.end], "begin") {
			return 1
		}
	case strings.EqualFold(w, "case"), strings.EqualFold(w, "begin"):
		return 1
	case strings.EqualFold(w, "end"):
		return -1
	}
	return 0
}

// nextToken returns the next token. White space and comments give an empty token.
func (l *lexer) nextToken() (kind tokenKind, start, end int) {
	s := l.sql
	start = l.offset
	skip := func(to int) (tokenKind, int, int) { l.offset = to; return otherToken, start, start }
	take := func(k tokenKind, to int) (tokenKind, int, int) { l.offset = to; return k, start, to }
	switch b := s[start]; {
	case b <= ' ':
		return skip(start + 1)
	case b == '-' && strings.HasPrefix(s[start:], "--"):
		return skip(lineEnd(s, start))
	case b == '/' && strings.HasPrefix(s[start:], "/*"):
		return skip(commentEnd(s, start))
	case b == '\'':
		return take(otherToken, quoteEnd(s, start, '\'', false))
	case b == '"':
		return take(quotedNameToken, quoteEnd(s, start, '"', false))
	case b == '$':
		return take(otherToken, dollarQuoteEnd(s, start))
	case b >= '0' && b <= '9':
		return take(otherToken, wordEnd(s, start, true))
	case b == '.':
		return take(dotToken, start+1)
	case b == '(':
		return take(openParenToken, start+1)
	case b == ')':
		return take(closeParenToken, start+1)
	case canStartWord(b):
		to := wordEnd(s, start, false)
		if to-start == 1 && to < len(s) {
			switch prefix := b | 0x20; {
			case s[to] == '\'' && strings.IndexByte("ebxn", prefix) >= 0:
				return take(otherToken, quoteEnd(s, to, '\'', prefix == 'e'))
			case prefix == 'u' && strings.HasPrefix(s[to:], "&'"):
				return take(otherToken, quoteEnd(s, to+1, '\'', false))
			case prefix == 'u' && strings.HasPrefix(s[to:], `&"`):
				start = to + 1
				return take(quotedNameToken, quoteEnd(s, start, '"', false))
			}
		}
		return take(wordToken, to)
	}
	return take(otherToken, start+1)
}

func canStartWord(b byte) bool {
	return b == '_' || b|0x20 >= 'a' && b|0x20 <= 'z' || b >= utf8.RuneSelf
}

func wordEnd(s string, i int, number bool) int {
	for i < len(s) && (canStartWord(s[i]) || s[i] >= '0' && s[i] <= '9' || s[i] == '$' && !number || s[i] == '.' && number) {
		i++
	}
	return i
}

func lineEnd(s string, i int) int {
	if n := strings.IndexAny(s[i:], "\r\n"); n >= 0 {
		return i + n
	}
	return len(s)
}

// commentEnd returns the offset after the comment that starts at i. Comments can be nested.
func commentEnd(s string, i int) int {
	for depth := 0; i < len(s); {
		switch {
		case strings.HasPrefix(s[i:], "/*"):
			depth++
			i += 2
		case strings.HasPrefix(s[i:], "*/"):
			depth--
			i += 2
			if depth == 0 {
				return i
			}
		default:
			i++
		}
	}
	return len(s)
}

// quoteEnd returns the offset after a string or quoted identifier. A doubled quote does not end it.
func quoteEnd(s string, i int, quote byte, backslash bool) int {
	for i++; i < len(s); i++ {
		switch {
		case s[i] == '\\' && backslash:
			i++
		case s[i] != quote:
		case i+1 < len(s) && s[i+1] == quote:
			i++
		default:
			return i + 1
		}
	}
	return len(s)
}

// dollarQuoteEnd returns the offset after $tag$ ... $tag$, or after a parameter such as $1.
func dollarQuoteEnd(s string, i int) int {
	tag := i + 1
	for tag < len(s) && (canStartWord(s[tag]) || tag > i+1 && s[tag] >= '0' && s[tag] <= '9') {
		tag++
	}
	if tag >= len(s) || s[tag] != '$' {
		return wordEnd(s, i+1, true)
	}
	tag++
	if n := strings.Index(s[tag:], s[i:tag]); n >= 0 {
		return tag + n + (tag - i)
	}
	return len(s)
}
