package shrink

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// simplification is a function that proposes scenarios that are simpler than s in one way. It never undoes an
// earlier entry of [simplifications], so shrinking always ends. It must not modify s.
type simplification func(s scenario.Scenario) []scenario.Scenario

// simplifications returns the functions that [Shrink] tries, in order. The functions that remove the most come
// first. Occurrence numbers are lowered before orders are removed, because a fault at occurrence 1 needs no
// earlier orders.
func simplifications(v *history.View) []simplification {
	return []simplification{
		proposeFewerSegments,
		proposeFewerFaults,
		func(s scenario.Scenario) []scenario.Scenario { return moveFixedTimeFaultsToPoints(s, v) },
		proposeEarlierOccurrences,
		proposeFewerOrders,
		proposeSequentialOrders,
		func(s scenario.Scenario) []scenario.Scenario { return proposeFewerRelays(s, v) },
		replaceBatchWithStepwise,
		proposeFewerDelays,
		proposeFewerDroppedMessages,
		replaceHangsWithCuts,
	}
}

// withFaults returns a copy of the scenario whose faults are replaced by the given lists.
func withFaults(s scenario.Scenario, lists ...[]faults.Fault) scenario.Scenario {
	s.Faults = slices.Concat(lists...)
	return s
}

// replaceFault returns the scenario with another fault in place of fault i.
func replaceFault(s scenario.Scenario, i int, f faults.Fault) scenario.Scenario {
	return withFaults(s, s.Faults[:i], []faults.Fault{f}, s.Faults[i+1:])
}

// replaceStep returns the scenario with other steps in place of step i.
func replaceStep(s scenario.Scenario, i int, steps ...scenario.Step) scenario.Scenario {
	s.Workload = slices.Replace(slices.Clone(s.Workload), i, i+1, steps...)
	return s
}

// withoutElement returns a copy of the list without element i.
func withoutElement[T any](list []T, i int) []T { return slices.Delete(slices.Clone(list), i, i+1) }

// proposeFewerSegments first proposes each segment alone, starting with the last. Then it proposes the scenario with one
// segment removed.
func proposeFewerSegments(s scenario.Scenario) (list []scenario.Scenario) {
	all := s.All()
	if len(all) == 1 {
		return nil
	}
	for i := range slices.Backward(all) {
		list = append(list, s.Made(all[i:i+1]))
	}
	for i := range all {
		list = append(list, s.Made(withoutElement(all, i)))
	}
	return list
}

// proposeFewerFaults first proposes the scenario with only one fault, and then with one fault removed. Two holds that
// differ only in swapped instances are kept or removed together. With only one of these holds, the failure would
// depend on which instance is faster. Replays may not reveal that, because a machine can have the same timing many
// times in a row.
func proposeFewerFaults(s scenario.Scenario) (list []scenario.Scenario) {
	var groups [][]faults.Fault
	for _, f := range s.Faults {
		if i := slices.IndexFunc(groups, func(g []faults.Fault) bool { return areHoldsWithSwappedInstances(g[0], f) }); i >= 0 {
			groups[i] = append(groups[i], f)
		} else {
			groups = append(groups, []faults.Fault{f})
		}
	}
	if len(groups) > 1 {
		for _, g := range groups {
			list = append(list, withFaults(s, g))
		}
	}
	for i := range groups {
		list = append(list, withFaults(s, withoutElement(groups, i)...))
	}
	return list
}

// areHoldsWithSwappedInstances reports whether two holds are the same except that their instances are swapped.
func areHoldsWithSwappedInstances(a, b faults.Fault) bool {
	if a.Do != faults.Hold || b.Do != faults.Hold || a.At == nil || b.At == nil {
		return false
	}
	same := func(p, q faults.Point) bool {
		return history.SeriesOf(p) == history.SeriesOf(q) && p.Moment == q.Moment
	}
	return a.At.Link.Instance != b.At.Link.Instance && a.At.Link.Instance == b.Until.Link.Instance &&
		b.At.Link.Instance == a.Until.Link.Instance && same(*a.At, *b.At) && same(*a.Until, *b.Until)
}

// proposeSequentialOrders proposes scenarios in which two concurrent orders run one after the other. It also proposes
// overlapping orders without the settings Crossed, Blocked and Open.
func proposeSequentialOrders(s scenario.Scenario) (list []scenario.Scenario) {
	for i, step := range s.Workload {
		if two := step.Apart(); len(two) > 0 {
			list = append(list, replaceStep(s, i, two...))
		}
		if plain := step; step.Crossed {
			plain.Crossed = false
			list = append(list, replaceStep(s, i, plain))
		}
		if step.Blocked > 0 || step.Open > 0 {
			step.Blocked, step.Open = 0, 0
			list = append(list, replaceStep(s, i, step))
		}
	}
	return list
}

// proposeFewerRelays proposes scenarios with fewer relays. A fault on a removed relay moves to the first relay.
func proposeFewerRelays(s scenario.Scenario, v *history.View) (list []scenario.Scenario) {
	relays := s.Replicas
	if relays == 0 {
		relays = countRelays(s, v)
	}
	for n := 1; n < relays; n++ {
		move := func(i *faults.Instance) {
			if i.Is(faults.Relay) && (i.Index >= n || i.Index == faults.Any && n == 1) {
				i.Index = 0
			}
		}
		fewer := s
		fewer.Replicas, fewer.Faults = n, nil
		for _, f := range s.Faults {
			move(&f.On.Instance)
			fewer.Faults = append(fewer.Faults, editPoints(f, func(p *faults.Point) { move(&p.Link.Instance) }))
		}
		list = append(list, fewer)
	}
	return list
}

// countRelays estimates the number of relays from a scenario's faults and history. The estimate is needed if the
// scenario does not state the number and uses the manifest's default.
func countRelays(s scenario.Scenario, v *history.View) (n int) {
	count := func(i faults.Instance) {
		if i.Is(faults.Relay) && i.Index == faults.Any {
			n = max(n, 2)
		} else if i.Is(faults.Relay) {
			n = max(n, i.Index+1)
		}
	}
	for _, f := range s.Faults {
		count(f.On.Instance)
		editPoints(f, func(p *faults.Point) { count(p.Link.Instance) })
	}
	for _, e := range v.Processes {
		if i, err := faults.ParseInstance(e.Process.Instance); err == nil {
			count(i)
		}
	}
	return n
}

// editPoints returns a copy of the fault in which edit has been applied to each point.
func editPoints(f faults.Fault, edit func(*faults.Point)) faults.Fault {
	for _, field := range []**faults.Point{&f.At, &f.Until} {
		if *field != nil {
			p := **field
			edit(&p)
			*field = &p
		}
	}
	f.Drop = slices.Clone(f.Drop)
	for i := range f.Drop {
		edit(&f.Drop[i])
	}
	return f
}

func replaceBatchWithStepwise(s scenario.Scenario) []scenario.Scenario {
	if !s.Pace.PilesUpOrders() {
		return nil
	}
	s.Pace = ""
	return []scenario.Scenario{s}
}

// proposeFewerDelays proposes scenarios without the delay of a kill, the duration of an outage or a refusal, or the
// condition for a restart.
func proposeFewerDelays(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		if now := f; f.Later != 0 {
			now.Later = 0
			list = append(list, replaceFault(s, i, now))
		}
		if now := f; (f.For != 0 || f.Lasts.AwaitsRetries()) && f.Do.Traits().For == faults.Optional {
			now.For, now.Lasts = 0, ""
			list = append(list, replaceFault(s, i, now))
		}
		if f.Then.Restart != "" {
			f.Then.Restart = ""
			list = append(list, replaceFault(s, i, f))
		}
	}
	return list
}

// proposeFewerDroppedMessages proposes scenarios in which a fault drops no messages, or one message fewer.
func proposeFewerDroppedMessages(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		drops := f.Drop
		if len(drops) == 0 {
			continue
		}
		f.Drop = nil
		list = append(list, replaceFault(s, i, f))
		for j := range drops {
			if f.Drop = withoutElement(drops, j); len(f.Drop) > 0 {
				list = append(list, replaceFault(s, i, f))
			}
		}
	}
	return list
}

func replaceHangsWithCuts(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		if f.Do == faults.Hang {
			f.Do, f.OneConnection = faults.Cut, false
			list = append(list, replaceFault(s, i, f))
		}
	}
	return list
}
