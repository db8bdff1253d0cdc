package history

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
)

// IsPooled reports whether the role reached PostgreSQL through a pooler in transaction mode.
func (t *Trial) IsPooled(role faults.Role) bool { return slices.Contains(t.Pooled, role) }

// IsIDOutOfRange reports whether the trial moved the sequences, and PostgreSQL answered the exchange with the error
// of a sequence that has run out, or of a number that does not fit its column.
func IsIDOutOfRange(t *Trial, x Exchange) bool {
	return t.Sequences != 0 && x.hasSQLState("2200H", "22003")
}

// IsStatementLostInPool reports whether the exchange went through the pooler, and met a server connection that lacks
// its prepared statement or already has one of that name.
func IsStatementLostInPool(t *Trial, x Exchange) bool {
	return t.IsPooled(x.Role()) && x.hasSQLState("26000", "42P05")
}

func (x Exchange) hasSQLState(codes ...string) bool {
	if x.Answer == nil || x.Server() != faults.Postgres {
		return false
	}
	code, _, _ := strings.Cut(x.Answer.Wire.Error, ":")
	return slices.Contains(codes, code)
}
