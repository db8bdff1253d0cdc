package faults

import (
	"fmt"
	"strings"
)

// Verb is the kind of an SQL statement in lower case, such as insert.
type Verb string

// Select is the one verb that reads.
const Select Verb = "select"

// Access is what a statement does to one table, such as insert orders. A function stands in the place of a table, as in
// select place_order().
type Access struct {
	Verb  Verb   `json:"verb"`
	Table string `json:"table"`
}

// IsZero reports whether the access is not set.
func (a Access) IsZero() bool { return a == Access{} }

func (a Access) String() string { return string(a.Verb) + " " + a.Table }

func parseAccess(text string) (Access, error) {
	verb, table, _ := strings.Cut(text, " ")
	if verb == "" || table == "" {
		return Access{}, fmt.Errorf(`of %q is not a verb and a table: want of "insert orders"`, text)
	}
	return Access{Verb(verb), table}, nil
}
