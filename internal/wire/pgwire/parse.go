package pgwire

import (
	"slices"
	"strings"
)

// parser finds the label for the tokens of one statement.
type parser struct {
	sql    string
	lower  string // sql with its ASCII letters lowered, once for all words
	tokens []token
	depth  int
}

// word returns the token at i in lower case. It returns "" if the token is not a word, or is too long to be a
// keyword.
func (p *parser) word(i int) string {
	if i < 0 || i >= len(p.tokens) || p.tokens[i].kind != word {
		return ""
	}
	t := p.tokens[i]
	if t.end-t.start > maxName {
		return ""
	}
	return strings.ToLower(p.lower[t.start:t.end])
}

func (p *parser) is(i int, k tokenKind) bool {
	return i >= 0 && i < len(p.tokens) && p.tokens[i].kind == k
}

// skip skips the given words, starting at index i, and returns the index of the next token.
func (p *parser) skip(i int, words ...string) int {
	for slices.Contains(words, p.word(i)) {
		i++
	}
	return i
}

// name reads a possibly qualified name at i. It returns the last part of the name, the index after it, and whether
// the name was unqualified.
func (p *parser) name(i int) (text string, next int, bare bool) {
	bare = true
	for p.is(i, word) || p.is(i, quoted) {
		t := p.tokens[i]
		text = normalizeName(p.lower[t.start:t.end])
		if i++; !p.is(i, dot) {
			break
		}
		bare = false
		i++
	}
	return text, i, bare
}

// verbAndName joins a verb and the name at i, such as "lock outbox". If there is no name at i, it returns only the
// verb.
func (p *parser) verbAndName(verb string, i int) string {
	text, _, _ := p.name(i)
	if text == "" {
		return verb
	}
	return verb + " " + text
}

// statement returns the label and the traits of the statement that begins at i. If the statement creates or drops
// prepared statements, their names are stored in the parameter all.
func (p *parser) statement(i int, all *Statement) (string, trait) {
	switch w := p.word(i); w {
	case "":
		if p.is(i, opening) {
			return p.query(i)
		}
		if p.is(i, word) {
			text, _, _ := p.name(i)
			return text, 0
		}
		return "statement", 0
	case "select", "with", "values", "table", "insert", "update", "delete", "merge":
		return p.query(i)
	case "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release":
		return p.transaction(i, w)
	case "set", "show", "reset", "declare", "close":
		return w, quiet
	case "lock":
		return p.verbAndName(w, p.skip(i+1, "table", "only")), quiet
	case "copy":
		return p.copy(i)
	case "truncate":
		return p.verbAndName(w, p.skip(i+1, "table", "only")), changes
	case "call":
		return p.verbAndName(w, i+1) + "()", changes
	case "do":
		return w, changes
	case "create", "alter", "drop":
		return p.definition(i, w)
	case "explain":
		return p.explain(i, all)
	case "prepare", "execute", "deallocate", "discard":
		return p.preparedCommand(i, w, all)
	default:
		return normalizeName(w), 0
	}
}

// transaction returns the label of a transaction control statement, such as BEGIN, COMMIT or SAVEPOINT.
func (p *parser) transaction(i int, w string) (string, trait) {
	switch w {
	case "start":
		if p.word(i+1) != "transaction" {
			return w, 0
		}
		return "begin", begins | quiet
	case "begin":
		return "begin", begins | quiet
	case "savepoint", "release":
		return w, quiet
	}
	label := "commit"
	if w == "rollback" || w == "abort" {
		label = "rollback"
	}
	if p.word(i+1) == "prepared" {
		return label + " prepared", changes
	}
	j := p.skip(i+1, "work", "transaction")
	if label == "rollback" && p.word(j) == "to" {
		return "rollback to", rollbackTo | quiet
	}
	if p.word(j) == "and" && p.word(j+1) == "chain" {
		return label, ends | chain | quiet
	}
	return label, ends | quiet
}

// copy returns the label of a COPY statement.
func (p *parser) copy(i int) (string, trait) {
	j := p.skip(i+1, "binary")
	if p.is(j, opening) {
		q := p.readQuery(j+1, p.tokens[j].match, nil)
		if len(q.changes) > 0 {
			return q.label(), changes | uncounted
		}
		if q.table == "" {
			return "copy", 0
		}
		return "copy " + q.table, 0
	}
	label := p.verbAndName("copy", j)
	_, j, _ = p.name(j)
	if p.is(j, opening) {
		j = p.tokens[j].match + 1
	}
	if p.word(j) == "from" {
		return label, changes
	}
	return label, 0
}

// definition returns the label of a CREATE, ALTER or DROP statement, such as "create table outbox".
func (p *parser) definition(i int, verb string) (string, trait) {
	i = p.skip(i+1, "or", "replace", "global", "local", "temp", "temporary", "unlogged",
		"unique", "recursive", "trusted", "procedural", "constraint")
	object := normalizeName(p.word(i))
	i++
	switch object {
	case "":
		return verb, changes
	case "materialized", "foreign", "event":
		if w := p.word(i); w != "" {
			object += " " + normalizeName(w)
			i++
		}
	}
	switch object {
	case "table", "view", "materialized view", "foreign table", "sequence", "function", "procedure",
		"type", "domain", "schema", "extension", "trigger", "event trigger", "rule", "policy",
		"publication", "subscription", "database", "role", "user":
		i = p.skip(i, "if", "not", "exists", "only")
		return p.verbAndName(verb+" "+object, i), changes | uncounted
	}
	return verb + " " + object, changes
}

// explain labels EXPLAIN together with its statement. EXPLAIN ANALYZE also runs that statement.
func (p *parser) explain(i int, all *Statement) (string, trait) {
	analyze := false
	for i++; ; i++ {
		switch {
		case p.word(i) == "analyze" || p.word(i) == "analyse":
			analyze = true
			continue
		case p.word(i) == "verbose":
			continue
		case p.is(i, opening) && p.word(i+1) != "select" && p.word(i+1) != "with" && p.word(i+1) != "values":
			for j := i + 1; j < p.tokens[i].match; j++ {
				analyze = analyze || p.word(j) == "analyze" || p.word(j) == "analyse"
			}
			i = min(p.tokens[i].match, len(p.tokens)-1)
			continue
		}
		break
	}
	if p.depth++; i >= len(p.tokens) || p.depth > maxDepth || p.word(i) == "explain" {
		return "explain", quiet
	}
	label, t := p.statement(i, &Statement{})
	if !analyze {
		return "explain " + label, quiet
	}
	return "explain " + label, t & (changes | uncounted)
}

// preparedCommand reads PREPARE, EXECUTE, DEALLOCATE and DISCARD.
func (p *parser) preparedCommand(i int, w string, all *Statement) (string, trait) {
	i++
	switch w {
	case "discard":
		all.deallocatesAll = all.deallocatesAll || p.word(i) == "all"
		return w, quiet
	case "deallocate":
		i = p.skip(i, "prepare")
		if p.word(i) == "all" {
			all.deallocatesAll = true
		} else if text := p.exactName(i); text != "" {
			all.deallocates = append(all.deallocates, text)
		}
		return w, quiet
	case "execute":
		all.execute = p.exactName(i)
		return w, uncounted
	}
	if p.word(i) == "transaction" {
		return "prepare transaction", ends | changes
	}
	text := p.exactName(i)
	_, i, _ = p.name(i)
	if p.is(i, opening) {
		i = p.tokens[i].match + 1
	}
	if p.word(i) == "as" && text != "" && i+1 < len(p.tokens) && p.word(i+1) != "prepare" {
		label, t := p.statement(i+1, &Statement{})
		all.prepare = text
		all.prepared = &Statement{Label: truncate(label, maxLabel), Changes: t&changes != 0, Quiet: t&quiet != 0, parts: []trait{t}}
	}
	return w, quiet
}

// exactName returns the name at i exactly as the server stores it. The result can be compared with the statement
// names in Parse and Bind messages.
func (p *parser) exactName(i int) string {
	switch {
	case p.is(i, word):
		return p.word(i)
	case p.is(i, quoted):
		return strings.ReplaceAll(p.sql[p.tokens[i].start:p.tokens[i].end], `""`, `"`)
	}
	return ""
}
