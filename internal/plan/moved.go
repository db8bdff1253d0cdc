package plan

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/shrink"
)

// Oracle has moved to the package shrink.
type Oracle = shrink.Oracle

// Shrink has moved to the package shrink.
func Shrink(ctx context.Context, s scenario.Scenario, fails Oracle, h []history.Event) (scenario.Scenario, error) {
	return shrink.Shrink(ctx, s, fails, h)
}

// Holds has moved to the package shrink.
func Holds(h []history.Event, s scenario.Scenario) []scenario.Scenario { return shrink.Holds(h, s) }

// AtFirst has moved to the package shrink.
func AtFirst(f faults.Fault) faults.Fault { return shrink.AtFirst(f) }

// Outage is replaced by [Plan.OfRow].
func Outage(rec Recording, o Options) []Cell {
	return ofRows(rec, o, "broker-outage", "relay-postgres-outage", "consumer-outage", "claim-outage")
}

// Slowly is replaced by [Plan.OfRow].
func Slowly(rec Recording, o Options) []Cell { return ofRows(rec, o, "slow-publish", "slow-effect") }

// LongTransaction is replaced by [Plan.OfRow].
func LongTransaction(rec Recording, o Options) []Cell { return ofRows(rec, o, "long-transaction") }

// AtWork is replaced by [Plan.OfRow].
func AtWork(rec Recording, o Options) []Cell {
	return ofRows(rec, o, "lingering-session", "pause", "pause-one-relay", "stop", "silence")
}

func ofRows(rec Recording, o Options, names ...string) []Cell {
	cells, _ := catalogueCells(parse(rec), o)
	return slices.DeleteFunc(cells, func(c Cell) bool { return !slices.Contains(names, c.Row) })
}
