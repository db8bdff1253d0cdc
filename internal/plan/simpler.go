package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// simplification lists scenarios that are simpler than the given one in one
// respect and in no respect less simple that comes before it in
// [simplifications], so that shrinking comes to an end. None of them shares
// what it changes with the given one.
type simplification func(s scenario.Scenario) []scenario.Scenario

// simplifications are what a shrinking tries, in this order: what takes most
// away comes first, and occurrences come before orders, because a fault at a
// first occurrence needs no orders before it.
func simplifications(history []properties.Event) []simplification {
	return []simplification{
		fewerSegments,
		fewerFaults,
		func(s scenario.Scenario) []scenario.Scenario { return onTheWire(s, history) },
		earlier,
		fewerOrders,
		apart,
		func(s scenario.Scenario) []scenario.Scenario { return fewerReplicas(s, history) },
		stepwise,
		atOnce,
		fewerDrops,
		plainerKinds,
	}
}

// fewerSegments keeps one segment alone, the last first, and then leaves one out.
func fewerSegments(s scenario.Scenario) (list []scenario.Scenario) {
	all := s.All()
	if len(all) == 1 {
		return nil
	}
	for i := len(all) - 1; i >= 0; i-- {
		list = append(list, s.Made(all[i:i+1]))
	}
	for i := range all {
		list = append(list, s.Made(slices.Delete(slices.Clone(all), i, i+1)))
	}
	return list
}

// fewerFaults keeps one fault alone, and then leaves one out. Two holds that mirror each
// other count as one: with both it does not matter which instance comes first, and with one
// it is luck, of which a machine has the same many times in a row.
func fewerFaults(s scenario.Scenario) (list []scenario.Scenario) {
	all := units(s.Faults)
	keep := func(units ...[]faults.Fault) {
		out := s
		out.Faults = slices.Concat(units...)
		list = append(list, out)
	}
	if len(all) > 1 {
		for _, one := range all {
			keep(one)
		}
	}
	for i := range all {
		keep(slices.Delete(slices.Clone(all), i, i+1)...)
	}
	return list
}

// units are the faults one by one, and each hold with those that mirror it.
func units(list []faults.Fault) (all [][]faults.Fault) {
	for _, f := range list {
		at := slices.IndexFunc(all, func(u []faults.Fault) bool { return mirrored(u[0], f) })
		if at >= 0 {
			all[at] = append(all[at], f)
			continue
		}
		all = append(all, []faults.Fault{f})
	}
	return all
}

// mirrored reports whether two holds are the same with the parts of their instances
// exchanged.
func mirrored(a, b faults.Fault) bool {
	if a.Do != faults.Hold || b.Do != faults.Hold || a.At == nil || b.At == nil {
		return false
	}
	same := func(p, q faults.Point) bool {
		return p.Link.Role == q.Link.Role && p.Link.Server == q.Link.Server && p.Label == q.Label && p.Moment == q.Moment
	}
	return a.At.Link.Instance != b.At.Link.Instance && a.At.Link.Instance == b.Until.Link.Instance &&
		b.At.Link.Instance == a.Until.Link.Instance && same(*a.At, *b.At) && same(*a.Until, *b.Until)
}

// changed returns the scenario with fault i replaced.
func changed(s scenario.Scenario, i int, f faults.Fault) scenario.Scenario {
	s.Faults = slices.Clone(s.Faults)
	s.Faults[i] = f
	return s
}

// apart turns orders that meet into orders one after another, and those that cross, or that are
// left waiting for each other, into orders that overlap.
func apart(s scenario.Scenario) (list []scenario.Scenario) {
	for i, step := range s.Workload {
		if two := step.Apart(); len(two) > 0 {
			list = append(list, replaced(s, i, two...))
		}
		if step.Crossed {
			plain := step
			plain.Crossed = false
			list = append(list, replaced(s, i, plain))
		}
		if step.Blocked > 0 || step.Open > 0 {
			step.Blocked, step.Open = 0, 0
			list = append(list, replaced(s, i, step))
		}
	}
	return list
}

// replaced returns the scenario with other steps in the place of step i.
func replaced(s scenario.Scenario, i int, steps ...scenario.Step) scenario.Scenario {
	s.Workload = slices.Replace(slices.Clone(s.Workload), i, i+1, steps...)
	return s
}

// fewerReplicas starts fewer relays. Faults on a relay that is no more are then
// on the first.
func fewerReplicas(s scenario.Scenario, history []properties.Event) (list []scenario.Scenario) {
	most := s.Replicas
	if most == 0 {
		most = replicasOf(s, history)
	}
	for n := 1; n < most; n++ {
		out := s
		out.Replicas = n
		out.Faults = nil
		for _, f := range s.Faults {
			f.On.Instance = among(n, f.On.Instance)
			out.Faults = append(out.Faults, moved(f, func(p faults.Point) faults.Point {
				p.Link.Instance = among(n, p.Link.Instance)
				return p
			}))
		}
		list = append(list, out)
	}
	return list
}

// replicasOf finds how many relays take part in a scenario that leaves their
// number to the manifest; 0 when nothing shows more than one.
func replicasOf(s scenario.Scenario, history []properties.Event) int {
	most := 0
	see := func(i faults.Instance) {
		switch {
		case i.Role != "relay":
		case i.Index == faults.Any:
			most = max(most, 2)
		case i.Index > 0:
			most = max(most, i.Index+1)
		}
	}
	for _, f := range s.Faults {
		see(f.On.Instance)
		moved(f, func(p faults.Point) faults.Point {
			see(p.Link.Instance)
			return p
		})
	}
	for _, e := range history {
		if e.Process == nil {
			continue
		}
		if i, err := faults.ParseInstance(e.Process.Instance); err == nil {
			see(i)
		}
	}
	return most
}

// among is the instance where there are n relays.
func among(n int, i faults.Instance) faults.Instance {
	if i.Role == "relay" && (i.Index >= n || i.Index == faults.Any && n == 1) {
		i.Index = 0
	}
	return i
}

// moved returns the fault with each of its points replaced.
func moved(f faults.Fault, to func(faults.Point) faults.Point) faults.Fault {
	if f.At != nil {
		p := to(*f.At)
		f.At = &p
	}
	if f.Until != nil {
		p := to(*f.Until)
		f.Until = &p
	}
	f.Drop = slices.Clone(f.Drop)
	for i := range f.Drop {
		f.Drop[i] = to(f.Drop[i])
	}
	return f
}

func stepwise(s scenario.Scenario) []scenario.Scenario {
	if s.Pace != scenario.Batch {
		return nil
	}
	s.Pace = ""
	return []scenario.Scenario{s}
}

// atOnce kills at once, restarts at once what is killed, and has a link that is cut take
// connections at once.
func atOnce(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		if now := f; f.Later != 0 {
			now.Later = 0
			list = append(list, changed(s, i, now))
		}
		if now := f; f.For != 0 && f.Do == faults.Cut {
			now.For = 0
			list = append(list, changed(s, i, now))
		}
		if f.Then.Restart != "" {
			f.Then.Restart = ""
			list = append(list, changed(s, i, f))
		}
	}
	return list
}

// fewerDrops drops nothing, and then one message less.
func fewerDrops(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		drops := f.Drop
		if len(drops) == 0 {
			continue
		}
		f.Drop = nil
		list = append(list, changed(s, i, f))
		for j := range drops {
			if f.Drop = slices.Delete(slices.Clone(drops), j, j+1); len(f.Drop) > 0 {
				list = append(list, changed(s, i, f))
			}
		}
	}
	return list
}

// plainerKinds breaks a connection where it was left hanging.
func plainerKinds(s scenario.Scenario) (list []scenario.Scenario) {
	for i, f := range s.Faults {
		if f.Do == faults.Hang {
			f.Do = faults.Cut
			list = append(list, changed(s, i, f))
		}
	}
	return list
}
