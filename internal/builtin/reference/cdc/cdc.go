// Package cdc holds two correct outboxes (references) that publish by change data capture. The relay reads a
// table's inserts from a logical replication slot. The relay confirms a WAL position only after the broker has
// acknowledged every event before that position. One reference reads an outbox table, and the other reads the
// orders table itself.
package cdc

import (
	"context"
	"embed"
	"fmt"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/cdc/capture"
	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling"
	"github.com/outboxtest/outboxtest/targets"
)

//go:embed shared.sql outbox.yaml outbox.sql orders.yaml orders.sql
var files embed.FS

// Target returns the reference that reads an outbox table. Each order has two events.
func Target() targets.Target { return parseTarget("outbox.yaml", Roles()) }

// Roles returns the roles of [Target].
func Roles() map[string]targets.RoleFunc { return newRoles(App, Relay) }

// OrdersTarget returns the reference that reads the orders table and has no outbox.
func OrdersTarget() targets.Target { return parseTarget("orders.yaml", OrdersRoles()) }

// OrdersRoles returns the roles of [OrdersTarget].
func OrdersRoles() map[string]targets.RoleFunc { return newRoles(OrdersApp, OrdersRelay) }

// OrdersRelay is like [Relay], but publishes the rows of the orders table.
func OrdersRelay(ctx context.Context) error { return run(ctx, capture.OrdersSource()) }

func newRoles(app, relay targets.RoleFunc) map[string]targets.RoleFunc {
	return map[string]targets.RoleFunc{
		targets.RoleApp:      app,
		targets.RoleRelay:    relay,
		targets.RoleConsumer: polling.Consumer,
	}
}

func parseTarget(manifest string, roles map[string]targets.RoleFunc) targets.Target {
	text, err := files.ReadFile(manifest)
	if err != nil {
		panic(fmt.Errorf("read the embedded manifest: %w", err))
	}
	t, err := targets.Parse(manifest, text, files, roles)
	if err != nil {
		panic(err)
	}
	return t
}
