package session

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestASchemaStepIsReusedUntilItsInputsChange(t *testing.T) {
	var first targets.Target
	first.Schema.Run = []string{"./migrate"}
	watched := watchedSchema{}.forTarget(first)
	for name, c := range map[string]struct {
		change   func(*targets.Target)
		isReused bool
	}{
		"a query":      {func(t *targets.Target) { t.Committed = "SELECT ref FROM orders" }, true},
		"the command":  {func(t *targets.Target) { t.Schema.Run = []string{"./migrate", "up"} }, false},
		"a variable":   {func(t *targets.Target) { t.Schema.Env = map[string]string{"SEED": "1"} }, false},
		"a file":       {func(t *targets.Target) { t.Schema.Files = []string{"roles.sql"} }, false},
		"the database": {func(t *targets.Target) { t.Database.Kind = "mysql" }, false},
	} {
		next := first
		c.change(&next)
		if isReused := watched.forTarget(next).result == watched.result; isReused != c.isReused {
			t.Errorf("after a change of %s, reused is %v", name, isReused)
		}
	}
}
