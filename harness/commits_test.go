package harness

import (
	"maps"

	"github.com/outboxtest/outboxtest/targets"
)

// writtenBy is the target with an app of the harness's own, which places an order by the statements.
func writtenBy(target targets.Target, sql ...string) targets.Target {
	target.App = targets.App{SQL: sql}
	target.Go = maps.Clone(target.Go)
	delete(target.Go, targets.RoleApp)
	return target
}
