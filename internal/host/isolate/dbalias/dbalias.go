// Package dbalias replaces the names by which a program knows its MySQL database with the name of the trial's. It changes
// a name only where the grammar expects a database, because a table often has the name of its database.
package dbalias

import (
	"slices"
	"strings"
	"sync"
)

// maxAliases limits the work for a program that has a database for each tenant.
const maxAliases = 100

// Set holds the aliases of one database. It is safe for concurrent use.
type Set struct {
	realName string

	mu    sync.Mutex
	names []string
	// accounts are the users and roles that the program has created.
	accounts []string
}

// New returns a set without aliases. The real name must need no escapes in SQL.
func New(realName string) *Set { return &Set{realName: realName} }

// Names returns the aliases in the order of their first use.
func (s *Set) Names() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.names)
}

// Exists reports whether the name is the real one, or that of one of the server's own databases.
func (s *Set) Exists(name string) bool {
	return name == s.realName || slices.Contains([]string{"mysql", "information_schema", "performance_schema", "sys"}, strings.ToLower(name))
}

// Resolve returns the database that a program gets when it selects or creates the named one. The name becomes an alias,
// unless such a database exists.
func (s *Set) Resolve(name string) string {
	if name == "" || s.Exists(name) {
		return name
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.names) < maxAliases && !slices.Contains(s.names, name) {
		s.names = append(s.names, name)
	}
	return s.realName
}

// Rewrite returns the statements with the real name in place of each alias. See also [Set.grantsToMissingAccount].
func (s *Set) Rewrite(sql string) string {
	var result strings.Builder
	copied := 0
	for st := range statementsOf(sql) {
		if name, ok := st.selectedDatabase(); ok {
			s.Resolve(name)
		}
		if s.grantsToMissingAccount(st) {
			last := st[len(st)-1]
			result.WriteString(sql[copied:st[0].start] + "DO 0")
			copied = last.start + len(last.text)
			continue
		}
		aliases := s.Names()
		isAlias := func(name string) bool { return slices.Contains(aliases, name) }
		for i, use := range st.databaseUses(isAlias) {
			result.WriteString(sql[copied:st[i].start])
			result.WriteString(s.spell(use, aliases))
			copied = st[i].start + len(st[i].text)
		}
	}
	if copied == 0 {
		return sql
	}
	return result.String() + sql[copied:]
}

// grantsToMissingAccount reports whether a statement changes the rights of an account that the program has not created. The
// server would refuse it, and no session needs it, because each login leads to an account that has all rights.
func (s *Set) grantsToMissingAccount(st statement) bool {
	if !st.at(0).is("create", "grant", "revoke") {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if st[0].is("create") {
		if st.at(1).is("user", "role") && len(s.accounts) < maxAliases {
			s.accounts = append(s.accounts, st.accountAfter("user", "role"))
		}
		return false
	}
	// A grant with a password creates its account, and a prepared statement must keep its parameters.
	mustRun := slices.ContainsFunc(st, func(t token) bool { return t.is("identified", "?") })
	return !mustRun && !slices.Contains(s.accounts, st.accountAfter("to", "from"))
}

func (s *Set) spell(use useKind, aliases []string) string {
	switch use {
	case asName:
		return "`" + s.realName + "`"
	case asString:
		return "'" + s.realName + "'"
	}
	// The server itself replaces the value, so that the parameters of a prepared statement need not be decoded.
	value := "?"
	for _, alias := range aliases {
		value = "NULLIF(" + value + ", '" + strings.NewReplacer(`'`, `''`, `\`, `\\`).Replace(alias) + "')"
	}
	return "COALESCE(" + value + ", '" + s.realName + "')"
}
