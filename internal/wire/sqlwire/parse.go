package sqlwire

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/sqltext"
)

// parser finds the label for the tokens of one statement.
type parser struct {
	isMySQL      bool
	sql          string
	lowerCaseSQL string // sql in lower case, so that words need not be converted one by one
	tokens       []token
	nestingDepth int
	accesses     []faults.Access // those of the query or the call that was read last
}

// wordAt returns the token at i in lower case. It returns "" if the token is not a word, or is too long to be a
// keyword.
func (p *parser) wordAt(i int) string {
	if i < 0 || i >= len(p.tokens) || p.tokens[i].kind != sqltext.Word {
		return ""
	}
	t := p.tokens[i]
	if t.end-t.start > maxIdentifierBytes {
		return ""
	}
	return strings.ToLower(p.lowerCaseSQL[t.start:t.end])
}

func (p *parser) hasKindAt(i int, k sqltext.Kind) bool {
	return i >= 0 && i < len(p.tokens) && p.tokens[i].kind == k
}

// skipWords skips the given words, starting at index i, and returns the index of the next token.
func (p *parser) skipWords(i int, words ...string) int {
	for slices.Contains(words, p.wordAt(i)) {
		i++
	}
	return i
}

// parseName reads a possibly qualified name at i. It returns the last part of the name, the index after it, and whether
// the name was unqualified.
func (p *parser) parseName(i int) (text string, next int, bare bool) {
	bare = true
	for p.hasKindAt(i, sqltext.Word) || p.hasKindAt(i, sqltext.QuotedName) {
		t := p.tokens[i]
		text = normalizeName(p.lowerCaseSQL[t.start:t.end])
		if i++; !p.hasKindAt(i, sqltext.Dot) {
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
	text, _, _ := p.parseName(i)
	if text == "" {
		return verb
	}
	return verb + " " + text
}

// labelStatement returns the label and the traits of the statement that begins at i. If the statement creates or drops
// prepared statements, their names are stored in the parameter all.
func (p *parser) labelStatement(i int, all *Statement) (string, Traits) {
	if p.isMySQL {
		if label, t := p.labelMySQLStatement(i); label != "" {
			return label, t
		}
	}
	switch w := p.wordAt(i); w {
	case "":
		if p.hasKindAt(i, sqltext.OpenParen) {
			return p.labelQuery(i)
		}
		if p.hasKindAt(i, sqltext.Word) {
			text, _, _ := p.parseName(i)
			return text, 0
		}
		return "statement", 0
	case "select", "with", "values", "table", "insert", "update", "delete", "merge":
		return p.labelQuery(i)
	case "begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release":
		return p.labelTransactionControl(i, w)
	case "set", "show", "reset", "declare", "close":
		return w, TouchesNoData
	case "lock":
		return p.verbAndName(w, p.skipWords(i+1, "table", "only")), TouchesNoData
	case "copy":
		return p.labelCopy(i)
	case "truncate":
		return p.verbAndName(w, p.skipWords(i+1, "table", "only")), MayChangeData
	case "call":
		return p.labelCall(i), MayChangeData
	case "do":
		return w, MayChangeData
	case "create", "alter", "drop":
		return p.labelDDL(i, w)
	case "explain":
		return p.labelExplain(i, all)
	case "prepare", "execute", "deallocate", "discard":
		return p.labelPreparedCommand(i, w, all)
	default:
		return normalizeName(w), 0
	}
}

// labelTransactionControl returns the label of a transaction control statement, such as BEGIN, COMMIT or SAVEPOINT.
func (p *parser) labelTransactionControl(i int, w string) (string, Traits) {
	switch w {
	case "start":
		if p.wordAt(i+1) != "transaction" {
			return w, 0
		}
		return "begin", BeginsTransaction | TouchesNoData
	case "begin":
		return "begin", BeginsTransaction | TouchesNoData
	case "savepoint", "release":
		return w, TouchesNoData
	}
	label := "commit"
	if w == "rollback" || w == "abort" {
		label = "rollback"
	}
	if p.wordAt(i+1) == "prepared" {
		return label + " prepared", MayChangeData
	}
	j := p.skipWords(i+1, "work", "transaction")
	t := TouchesNoData
	if label == "rollback" {
		if t |= RollsBack; p.wordAt(j) == "to" {
			return "rollback to", t | RollsBackToSavepoint
		}
	}
	if p.wordAt(j) == "and" && p.wordAt(j+1) == "chain" {
		t |= ChainsTransaction
	}
	return label, t | EndsTransaction
}

// labelCall returns the label of a CALL statement.
func (p *parser) labelCall(i int) string {
	name, _, _ := p.parseName(i + 1)
	p.accesses = []faults.Access{{Verb: "call", Table: name + "()"}}
	return p.verbAndName("call", i+1) + "()"
}

// labelCopy returns the label of a COPY statement.
func (p *parser) labelCopy(i int) (string, Traits) {
	j := p.skipWords(i+1, "binary")
	if p.hasKindAt(j, sqltext.OpenParen) {
		q := p.readQuery(j+1, p.tokens[j].closingParenIndex, nil)
		if len(q.writes) > 0 {
			return q.label(), MayChangeData | ChangesUncountedRows
		}
		if q.table == "" {
			return "copy", 0
		}
		return "copy " + q.table, 0
	}
	label := p.verbAndName("copy", j)
	_, j, _ = p.parseName(j)
	if p.hasKindAt(j, sqltext.OpenParen) {
		j = p.tokens[j].closingParenIndex + 1
	}
	if p.wordAt(j) == "from" {
		return label, MayChangeData
	}
	return label, 0
}

// labelDDL returns the label of a CREATE, ALTER or DROP statement, such as "create table outbox".
func (p *parser) labelDDL(i int, verb string) (string, Traits) {
	i = p.skipWords(i+1, "or", "replace", "global", "local", "temp", "temporary", "unlogged",
		"unique", "recursive", "trusted", "procedural", "constraint")
	object := normalizeName(p.wordAt(i))
	i++
	switch object {
	case "":
		return verb, MayChangeData
	case "materialized", "foreign", "event":
		if w := p.wordAt(i); w != "" {
			object += " " + normalizeName(w)
			i++
		}
	}
	switch object {
	case "table", "view", "materialized view", "foreign table", "sequence", "function", "procedure",
		"type", "domain", "schema", "extension", "trigger", "event trigger", "rule", "policy",
		"publication", "subscription", "database", "role", "user":
		i = p.skipWords(i, "if", "not", "exists", "only")
		return p.verbAndName(verb+" "+object, i), MayChangeData | ChangesUncountedRows
	}
	return verb + " " + object, MayChangeData
}

// labelExplain labels EXPLAIN together with its statement. EXPLAIN ANALYZE also runs that statement.
func (p *parser) labelExplain(i int, all *Statement) (string, Traits) {
	analyze := false
	for i++; ; i++ {
		switch {
		case p.wordAt(i) == "analyze" || p.wordAt(i) == "analyse":
			analyze = true
			continue
		case p.wordAt(i) == "verbose":
			continue
		case p.hasKindAt(i, sqltext.OpenParen) && p.wordAt(i+1) != "select" && p.wordAt(i+1) != "with" && p.wordAt(i+1) != "values":
			for j := i + 1; j < p.tokens[i].closingParenIndex; j++ {
				analyze = analyze || p.wordAt(j) == "analyze" || p.wordAt(j) == "analyse"
			}
			i = min(p.tokens[i].closingParenIndex, len(p.tokens)-1)
			continue
		}
		break
	}
	if p.nestingDepth++; i >= len(p.tokens) || p.nestingDepth > maxNestingDepth || p.wordAt(i) == "explain" {
		return "explain", TouchesNoData
	}
	label, t := p.labelStatement(i, &Statement{})
	if !analyze {
		return "explain " + label, TouchesNoData
	}
	return "explain " + label, t & (MayChangeData | ChangesUncountedRows)
}

// labelPreparedCommand reads PREPARE, EXECUTE, DEALLOCATE and DISCARD.
func (p *parser) labelPreparedCommand(i int, w string, all *Statement) (string, Traits) {
	i++
	switch w {
	case "discard":
		all.DeallocatesAll = all.DeallocatesAll || p.wordAt(i) == "all"
		return w, TouchesNoData
	case "deallocate":
		i = p.skipWords(i, "prepare")
		if p.wordAt(i) == "all" {
			all.DeallocatesAll = true
		} else if text := p.caseSensitiveNameAt(i); text != "" {
			all.DeallocatedNames = append(all.DeallocatedNames, text)
		}
		return w, TouchesNoData
	case "execute":
		all.NameToExecute = p.caseSensitiveNameAt(i)
		return w, ChangesUncountedRows
	}
	if p.wordAt(i) == "transaction" {
		return "prepare transaction", EndsTransaction | MayChangeData
	}
	text := p.caseSensitiveNameAt(i)
	_, i, _ = p.parseName(i)
	if p.hasKindAt(i, sqltext.OpenParen) {
		i = p.tokens[i].closingParenIndex + 1
	}
	if p.wordAt(i) == "as" && text != "" && i+1 < len(p.tokens) && p.wordAt(i+1) != "prepare" {
		label, t := p.labelStatement(i+1, &Statement{})
		all.NameToPrepare = text
		all.StatementToPrepare = &Statement{Label: truncate(label, maxLabelBytes), MayChangeData: t&MayChangeData != 0, TouchesNoData: t&TouchesNoData != 0, TraitsPerStatement: []Traits{t}}
		all.StatementToPrepare.Accesses = p.accesses
	}
	return w, TouchesNoData
}

// caseSensitiveNameAt returns the name at i exactly as the server stores it. The result can be compared with the statement
// names in Parse and Bind messages.
func (p *parser) caseSensitiveNameAt(i int) string {
	switch {
	case p.hasKindAt(i, sqltext.Word):
		return p.wordAt(i)
	case p.hasKindAt(i, sqltext.QuotedName):
		return strings.ReplaceAll(p.sql[p.tokens[i].start:p.tokens[i].end], `""`, `"`)
	}
	return ""
}
