//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

func TestFilesComeBeforeTheSchemaOfTheApp(t *testing.T) {
	target := variation(t, "app-makes-its-schema")
	target.SchemaSQL, target.Schema = []string{"CREATE TABLE before AS SELECT WHERE to_regclass('orders') IS NULL"}, targets.Schema{ByApp: true}
	target.Committed = startedTwice + ` AND (SELECT count(*) FROM before) = 1`
	target.App.Ready = targets.Ready{Log: "^the tables are there$"}
	wantPass(t, borrowSession(t), target, oneOrder)
}
