package report

import (
	"cmp"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// QuickLine says in one sentence what a quick run left to the whole sweep. It returns "" for any other run.
func QuickLine(r Result) string {
	const kinds = "silent connections, pauses, stops, most outages, races with commits, faults during startup and most second faults"
	switch {
	case r.Quick == nil:
		return ""
	case r.Quick.CellsLeft <= 0: // the run ended before it had a plan
		return "This quick run left " + kinds + " to the whole sweep."
	}
	return "This quick run left at least " + lists.Count(r.Quick.CellsLeft, "cell") + " to the whole sweep, among them " + kinds + "."
}

// commandName returns the name of the program for a title, with the command incidents or the flag --quick.
func (r Result) commandName() string {
	if len(r.Incidents) > 0 {
		return "outboxtest incidents"
	}
	if r.Quick != nil {
		return "outboxtest --quick"
	}
	return "outboxtest"
}

// mergeQuick returns what the shards left to the whole sweep, or nil if none of them was quick. Each shard counts the
// cells of all shards in the runs that it recorded, so the largest count is the best lower bound.
func mergeQuick(parts []Result) (merged *Quick) {
	for _, p := range parts {
		if p.Quick != nil {
			merged = cmp.Or(merged, &Quick{})
			merged.CellsLeft = max(merged.CellsLeft, p.Quick.CellsLeft)
		}
	}
	return merged
}
