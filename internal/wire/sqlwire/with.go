package sqlwire

import "github.com/outboxtest/outboxtest/internal/spec/sqltext"

// maxCommonTableExpressions is the maximum number of entries of a WITH list that the parser reads.
const maxCommonTableExpressions = 64

// commonTableExpression is one entry of a WITH list.
type commonTableExpression struct {
	name       string
	query      query
	start, end int // the token range of the entry's query
}

// readWithClause parses a WITH list, starting after the word WITH, and returns where the main statement begins.
func (p *parser) readWithClause(i, end int, outer []commonTableExpression) (list []commonTableExpression, main int) {
	i = p.skipWords(i, "recursive")
	for i < end && len(list) < maxCommonTableExpressions {
		text, next, _ := p.parseName(i)
		if p.hasKindAt(next, sqltext.OpenParen) {
			next = p.tokens[next].closingParenIndex + 1
		}
		if text == "" || p.wordAt(next) != "as" {
			break
		}
		next = p.skipWords(next+1, "not", "materialized")
		if !p.hasKindAt(next, sqltext.OpenParen) {
			break
		}
		w := commonTableExpression{name: text, start: next + 1, end: min(p.tokens[next].closingParenIndex, end)}
		w.query = p.readQuery(w.start, w.end, append(list[:len(list):len(list)], outer...))
		list = append(list, w)
		i = w.end + 1
		if !p.hasKindAt(i, sqltext.Other) || p.sql[p.tokens[i].start] != ',' {
			break
		}
		i++
	}
	// A SEARCH or CYCLE clause may follow the list.
	for j := i; j < end; j++ {
		switch p.wordAt(j) {
		case "select", "insert", "update", "delete", "merge", "values", "table":
			return list, j
		}
		if p.hasKindAt(j, sqltext.OpenParen) {
			if p.hasKindAt(j-1, sqltext.CloseParen) {
				return list, j
			}
			j = p.tokens[j].closingParenIndex
		}
	}
	return list, end
}

// hasWritesOutsideRowCount reports whether a WITH list can change rows that the main statement's row count does not show.
// Suppose that the main statement reads, directly or indirectly, from every WITH entry that writes. A row count of
// zero then means that nothing changed. ON CONFLICT is an exception, because it can skip rows.
func (p *parser) hasWritesOutsideRowCount(list []commonTableExpression, main, end int) bool {
	for j := main; j < end; j++ {
		if p.wordAt(j) == "conflict" {
			return true
		}
	}
	joined := make([]bool, len(list))
	for again := true; again; {
		again = false
		for i, w := range list {
			if joined[i] {
				continue
			}
			found := p.containsName(main, end, w.name)
			for k, v := range list {
				found = found || joined[k] && (p.containsName(v.start, v.end, w.name) || p.containsName(w.start, w.end, v.name))
			}
			joined[i] = found
			again = again || found
		}
	}
	for i, w := range list {
		if len(w.query.writes) > 0 && !joined[i] {
			return true
		}
	}
	return false
}

// containsName reports whether a name appears anywhere in tokens[i:end].
func (p *parser) containsName(i, end int, text string) bool {
	for ; i < end && i < len(p.tokens); i++ {
		if t := p.tokens[i]; (t.kind == sqltext.Word || t.kind == sqltext.QuotedName) && normalizeName(p.lowerCaseSQL[t.start:t.end]) == text {
			return true
		}
	}
	return false
}
