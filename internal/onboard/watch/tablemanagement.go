package watch

import (
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// tableManagementPattern matches the label of a statement that defines a table, or asks whether one exists. A block of code may hide one.
var tableManagementPattern = regexp.MustCompile(`^(create|alter|drop|do|describe|select (pg_class|pg_tables|tables|columns|to_regclass|information_schema))\b`)

func mayManageTables(l label.Label) bool {
	return slices.ContainsFunc(l.Statements(), func(s label.Label) bool { return tableManagementPattern.MatchString(string(s)) })
}

func (w *Watcher) isPresumedSchemaInDoubt() bool {
	return w.IsSchemaPresumed && w.traffic.mayManageTables.Load()
}
