package e2e

import (
	"maps"

	"github.com/outboxtest/outboxtest/targets"
)

// withSQLApp returns the target with the harness's built-in app, which places an order with the given statements.
func withSQLApp(target targets.Target, sql ...string) targets.Target {
	target.App = targets.App{SQL: sql}
	target.Go = maps.Clone(target.Go)
	delete(target.Go, targets.RoleApp)
	return target
}
