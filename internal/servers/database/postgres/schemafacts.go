package postgres

import (
	"fmt"
	"slices"
	"sync"
)

// schemaFacts is what creating a schema has shown, and no catalog holds.
type schemaFacts struct {
	// dumpRoles are the roles that a dump names and does not define. schemaLogins are those with which a program has created tables.
	dumpRoles, schemaLogins []string
	// differences are the result of [Server.Differences].
	differences []string
}

// sharedFacts holds the facts of a server's current templates.
type sharedFacts struct {
	mu    sync.Mutex
	facts schemaFacts
}

// get returns lists that nobody changes.
func (s *sharedFacts) get() schemaFacts {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.facts
}

func (s *sharedFacts) set(facts schemaFacts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.facts = facts
}

func (s *sharedFacts) add(more schemaFacts) {
	s.mu.Lock()
	defer s.mu.Unlock()
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	s.facts = schemaFacts{union(s.facts.dumpRoles, more.dumpRoles), union(s.facts.schemaLogins, more.schemaLogins), union(s.facts.differences, more.differences)}
}

func (p *Server) noteDifference(format string, args ...any) {
	p.facts.add(schemaFacts{differences: []string{fmt.Sprintf(format, args...)}})
}

// Differences implements [database.Imitator].
func (p *Server) Differences() []string { return p.facts.get().differences }
