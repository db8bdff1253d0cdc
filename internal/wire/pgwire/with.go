package pgwire

// maxWiths is the maximum number of entries of a WITH list that the parser reads.
const maxWiths = 64

// withEntry is one entry of a WITH list.
type withEntry struct {
	name       string
	query      query
	start, end int // the token range of the entry's query
}

// readWithList parses a WITH list, starting after the word WITH, and returns where the main statement begins.
func (p *parser) readWithList(i, end int, outer []withEntry) (list []withEntry, main int) {
	i = p.skip(i, "recursive")
	for i < end && len(list) < maxWiths {
		text, next, _ := p.name(i)
		if p.is(next, opening) {
			next = p.tokens[next].match + 1
		}
		if text == "" || p.word(next) != "as" {
			break
		}
		next = p.skip(next+1, "not", "materialized")
		if !p.is(next, opening) {
			break
		}
		w := withEntry{name: text, start: next + 1, end: min(p.tokens[next].match, end)}
		w.query = p.readQuery(w.start, w.end, append(list[:len(list):len(list)], outer...))
		list = append(list, w)
		i = w.end + 1
		if !p.is(i, otherToken) || p.sql[p.tokens[i].start] != ',' {
			break
		}
		i++
	}
	// A SEARCH or CYCLE clause may follow the list.
	for j := i; j < end; j++ {
		switch p.word(j) {
		case "select", "insert", "update", "delete", "merge", "values", "table":
			return list, j
		}
		if p.is(j, opening) {
			if p.is(j-1, closing) {
				return list, j
			}
			j = p.tokens[j].match
		}
	}
	return list, end
}

// hidesChanges reports whether a WITH list can change rows that the main statement's row count does not show.
// Suppose that the main statement reads, directly or indirectly, from every WITH entry that writes. A row count of
// zero then means that nothing changed. ON CONFLICT is an exception, because it can skip rows.
func (p *parser) hidesChanges(list []withEntry, main, end int) bool {
	for j := main; j < end; j++ {
		if p.word(j) == "conflict" {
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
			found := p.mentions(main, end, w.name)
			for k, v := range list {
				found = found || joined[k] && (p.mentions(v.start, v.end, w.name) || p.mentions(w.start, w.end, v.name))
			}
			joined[i] = found
			again = again || found
		}
	}
	for i, w := range list {
		if len(w.query.changes) > 0 && !joined[i] {
			return true
		}
	}
	return false
}

// mentions reports whether a name appears anywhere in tokens[i:end].
func (p *parser) mentions(i, end int, text string) bool {
	for ; i < end && i < len(p.tokens); i++ {
		if t := p.tokens[i]; (t.kind == word || t.kind == quoted) && normalizeName(p.lower[t.start:t.end]) == text {
			return true
		}
	}
	return false
}
