package ledger

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// standInsOf returns the programs that have got an event which the route's lesson gave to the consumer, and not to them.
func (ec *effectCounter) standInsOf(c *ConsumerFootprint) []faults.Role {
	if !ec.isOfRoute() {
		return nil
	}
	isOwed := func(d footprint.Delivery) bool { return len(c.Footprint.Of(d.Type)) > 0 }
	return lists.Keep(slices.Sorted(maps.Keys(ec.deliveries.byProgram)), func(program faults.Role) bool {
		return ec.Commits.Route.Route.MayStandIn(program, c.Program) && slices.ContainsFunc(ec.deliveries.byProgram[program], isOwed)
	})
}

// recordsOf returns what other programs have got, and what they have committed in the consumer's database.
func (ec *effectCounter) recordsOf(programs []faults.Role, c *ConsumerFootprint) map[faults.Role]footprint.Record {
	records := map[faults.Role]footprint.Record{}
	for _, program := range programs {
		commits := slices.Clone(c.commits)
		for i := range commits {
			commits[i].IsOwn = i < len(c.authors) && c.authors[i] == program
		}
		records[program] = ec.recordWith(program, commits)
	}
	return records
}
