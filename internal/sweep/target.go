package sweep

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// TargetShape returns the facts about a target that decide which fault-free runs are recorded.
func TargetShape(t targets.Target, orders int) plan.TargetShape {
	hasTokens := !manifest.HasOnlyRoutes(t.Manifest) && manifest.CanJudgeOrder(t.Manifest)
	shape := plan.TargetShape{
		Target: t.Ref, Orders: orders, CanRollBackOrders: canRollBackOrders(t) && hasTokens, CanRunTwoApps: t.CanRunTwoApps(), TakesConcurrentOrders: len(t.App.SQL) == 0 && hasTokens,
		Relays: t.Relays(0), MaxRelays: t.Relays(MaxExploredRelays), IsPartitioned: t.Limits.Partitioned, CanRepeatCreation: !t.App.NamesOrders() && hasTokens,
		NumbersEvents:           t.Event.Sequence != "" && t.Limits.Ordering == "",
		ClaimsOneEventPerChange: slices.Contains(t.Claims, properties.OneEventPerChange), ClaimsEventsInOrder: slices.Contains(t.Claims, properties.EventsInOrder),
	}
	for _, name := range t.OperationNames() {
		shape.Operations = append(shape.Operations, plan.OperationShape{Name: name, Before: t.StepsBefore(name), SetsStatus: setsStatus(t.Manifest, name), Overtakes: t.Operations[name].While != ""})
	}
	return shape
}

// setsStatus returns the value of [plan.OperationShape.SetsStatus].
func setsStatus(m manifest.Manifest, operation string) bool {
	for _, c := range manifest.ConsumersOf(m) {
		for _, eventType := range m.Operations[operation].Events {
			if slices.ContainsFunc(manifest.FootprintOf(c.Consumer)[eventType], func(e manifest.Effect) bool { return e.Value != "" }) {
				return true
			}
		}
	}
	return false
}

// canRollBackOrders reports whether the app can be asked to roll an order back. The result is always true if the harness
// itself writes the orders with SQL.
func canRollBackOrders(t targets.Target) bool {
	return t.App.Abort || len(t.App.AbortBy) > 0 || len(t.App.SQL) > 0
}

// TargetName returns the name of the target in scenario files, commands and results.
func TargetName(t targets.Target) string { return cmp.Or(t.Ref, t.Name) }

// CheckScenario returns an [InputError] if the target cannot execute the scenario, for example
// because a fault names a role that has no process.
func CheckScenario(s scenario.Scenario, target targets.Target) error {
	if _, aborted := s.Orders(); len(aborted) > 0 && !canRollBackOrders(target) {
		return InputErrorf("the scenario aborts an order, but the app of %s cannot be asked to: its manifest says abort: true if it can", target.Name)
	}
	if why := cmp.Or(trial.WhyOperationsAreUnknown(target, s), trial.WhyDestinationsAreUnknown(target, s)); why != "" {
		return InputErrorf("the scenario does not fit %s: %s", target.Name, why)
	}
	instances := trial.InstanceCountByRole(target, s)
	relays := instances[targets.RoleRelay]
	if target.Limits.Partitioned && s.Replicas != 0 && s.Replicas != relays {
		return InputErrorf("the scenario asks for %d of the %d relays, but each relay of %s has its own part of the events (limits.partitioned): remove the key replicas", s.Replicas, relays, target.Name)
	}
	for i, f := range s.AllFaults() {
		switch in := f.Instance(); {
		case in.Role == "": // a fault on a server names an instance only in its point
		case manifest.ConsumerIn(target.Manifest, targets.RoleApp).Key == in.Role, manifest.ConsumerIn(target.Manifest, targets.RoleRelay).Key == in.Role:
			return InputErrorf("fault %d names %s, which has no process of its own: name the one that %s.in gives", i+1, in, in.Role)
		case instances[in.Role] == 0 && in.Is(faults.Consumer) && (manifest.HasOwnConsumer(target.Manifest) || target.HasBuiltinConsumer()):
			return InputErrorf("fault %d names %s, but the consumers of the target %s are %v", i+1, in, target.Name, manifest.Programs(target.Manifest, faults.Consumer))
		case instances[in.Role] == 0 && in.Is(faults.Consumer):
			return InputErrorf("fault %d names %s, but the target %s has no consumer, because its events end at the destination", i+1, in, target.Name)
		case instances[in.Role] == 0:
			return InputErrorf("fault %d names %s, but the target %s has no process for the role %s (its manifest says relay: app)", i+1, in, target.Name, in.Role)
		case in.Index >= instances[in.Role]:
			return InputErrorf("fault %d names %s, but the scenario runs %d of the role %s", i+1, in, instances[in.Role], in.Role)
		}
	}
	return nil
}
