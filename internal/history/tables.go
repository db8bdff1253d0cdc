package history

import (
	"slices"
	"strings"
)

// IsEffect reports whether the row is in one of [Ledger.EffectTables].
func (v *View) IsEffect(r Changed) bool {
	return slices.Contains(v.LatestReading(LedgerCommits).EffectTables, r.Table)
}

// NamesTable reports whether a query, a label or a footprint mentions the table.
func NamesTable(text, table string) bool { return containsWord(text, table) }

// containsWord reports whether the name is one of the words of the text.
func containsWord(text, name string) bool {
	return slices.Contains(strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(" \t\r\n\".,;()[]", r) }), strings.ToLower(name))
}
