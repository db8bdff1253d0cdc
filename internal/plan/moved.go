package plan

import "slices"

// Outage is replaced by [Plan.OfRow].
func Outage(rec Recording, o Options) []Cell {
	return ofRows(rec, o, "broker-outage", "relay-postgres-outage", "consumer-outage", "claim-outage")
}

// Slowly is replaced by [Plan.OfRow].
func Slowly(rec Recording, o Options) []Cell { return ofRows(rec, o, "slow-publish", "slow-effect") }

// AtWork is replaced by [Plan.OfRow].
func AtWork(rec Recording, o Options) []Cell {
	return ofRows(rec, o, "lingering-session", "pause", "pause-one-relay", "stop", "silence")
}

func ofRows(rec Recording, o Options, names ...string) []Cell {
	cells, _ := catalogueCells(parse(rec), o)
	return slices.DeleteFunc(cells, func(c Cell) bool { return !slices.Contains(names, c.Row) })
}
