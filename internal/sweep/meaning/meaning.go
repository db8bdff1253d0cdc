// Package meaning rewrites the points of a scenario so that they say what they are meant to hit. A saved file then tests the
// same thing after the service has changed.
package meaning

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Add returns the scenario with points that name what its faults have hit in the history.
func Add(s scenario.Scenario, h []history.Event) scenario.Scenario {
	if len(s.AllFaults()) == 0 {
		return s
	}
	trial := history.ReadTraffic(h)
	return rewriteFaults(s, trial.View, func(f plannedFault) faults.Point { return f.pointOf(trial, f.hitIn(trial)) })
}

// withRelayCount keeps a point on the only relay valid when the manifest gets more replicas, of which any may take the work.
func withRelayCount(s scenario.Scenario, v *history.View) scenario.Scenario {
	namesRelay := slices.ContainsFunc(s.AllFaults(), func(f faults.Fault) bool { return f.Instance() == faults.Relay.Instance(0) })
	hasSecondRelay := slices.ContainsFunc(v.ProcessRuns, func(p history.ProcessRun) bool { return p.Instance == faults.Relay.Instance(1).String() })
	if s.Replicas == 0 && namesRelay && !hasSecondRelay {
		s.Replicas = 1
	}
	return s
}

// Restore is [Add] for a scenario that may have been saved before the service had some of its background traffic. A point that
// has hit such traffic moves to the exchange that has its number among those of the orders in the fault-free history. The
// second result has a sentence for each such point.
func Restore(s scenario.Scenario, h, faultFree []history.Event) (restored scenario.Scenario, backgroundHits []string) {
	if !slices.ContainsFunc(s.AllFaults(), MayHitBackground) {
		return Add(s, h), nil
	}
	trial, baseline := history.ReadTraffic(h), history.ReadTraffic(faultFree)
	isOrderTable := tablesOfOrders(baseline.View)
	restored = rewriteFaults(s, trial.View, func(f plannedFault) faults.Point {
		hit := f.hitIn(trial)
		if hit == nil || !MayHitBackground(f.Fault) || !isBackground(trial.View, hit, isOrderTable) {
			return f.pointOf(trial, hit)
		}
		what := "a message"
		if !hit.Of.IsZero() {
			what = fmt.Sprintf("the commit of %q", hit.Of)
		}
		backgroundHits = append(backgroundHits, fmt.Sprintf("%s hit %s, which belongs to no order", f.Fault, what))
		left := f.At.N
		for _, x := range countedSince(baseline, *f.At, f.segmentStart(baseline)) {
			if isBackground(baseline.View, x, isOrderTable) {
				continue
			}
			if left--; left <= 0 {
				return f.pointOf(baseline, x)
			}
		}
		return *f.At
	})
	return restored, backgroundHits
}

// MayHitBackground reports whether only a number tells the fault's exchange from that of a heartbeat.
func MayHitBackground(f faults.Fault) bool {
	if f.At == nil || f.At.For != "" || !f.At.Of.IsZero() {
		return false
	}
	kind := label.KindOf(f.At.Label)
	return kind == label.KindCommit || kind == label.KindPublish
}

// tablesOfOrders adds those tables on the path of an event whose rows name no order, such as a cursor. With few orders, a
// heartbeat may pass for a cursor, but no step of the path can come before the first order.
func tablesOfOrders(faultFree *history.View) map[string]bool {
	tables, finder := faultFree.OrderTables(), eventpath.NewFinder(faultFree)
	var beforeOrders []faults.Access
	for _, x := range faultFree.Exchanges() {
		if x.CommitsOrder {
			break
		}
		beforeOrders = append(beforeOrders, x.Accesses()...)
	}
	for _, order := range finder.Orders() {
		for _, step := range finder.Of(order) {
			for _, a := range step.Last().Accesses() {
				tables[a.Table] = tables[a.Table] || !slices.Contains(beforeOrders, a)
			}
		}
	}
	return tables
}

func isBackground(v *history.View, x *history.Exchange, isOrderTable map[string]bool) bool {
	if x.Kind == label.KindCommit && len(x.Accesses()) == 0 || len(v.OrdersOf(x)) > 0 {
		return false
	}
	touchesOrders := slices.ContainsFunc(x.Accesses(), func(a faults.Access) bool { return isOrderTable[a.Table] })
	// A consumer may record only the event's id, in a transaction of its own.
	mayNameOnlyEvent := x.Role() == faults.Consumer && slices.ContainsFunc(x.Accesses(), func(a faults.Access) bool { return a.Verb == history.ChangeInsert })
	isUnrelated := x.Kind == label.KindCommit && !touchesOrders && !mayNameOnlyEvent
	return isUnrelated || v.ServesNoOrder(x)
}

// plannedFault is a fault with its place in a scenario.
type plannedFault struct {
	faults.Fault
	index, segmentIndex int
	segment             scenario.Segment
}

// withLength gives an outage the time that it has lasted, so that a replay is as long on either clock. It rounds up, because
// the last attempt may have come just before its end.
func withLength(f faults.Fault, lasted time.Duration) faults.Fault {
	if !f.Lasts.AwaitsRetries() || lasted == 0 {
		return f
	}
	unit := 5 * time.Second
	if lasted >= faults.MinLongOutage {
		unit = time.Minute
	}
	f.Lasts, f.For = "", min(lasted.Round(unit)+unit, faults.MaxCut)
	return f
}

// rewriteFaults replaces the point at which each fault fires, and writes down what else the trial has decided.
func rewriteFaults(s scenario.Scenario, v *history.View, newPoint func(plannedFault) faults.Point) scenario.Scenario {
	s = withRelayCount(s, v)
	segments, index := s.All(), 0
	for i, segment := range segments {
		segments[i].Faults = slices.Clone(segment.Faults)
		for j, f := range segment.Faults {
			segments[i].Faults[j] = withLength(f, history.DurationOfFault(v.Events, index))
			if f.At != nil {
				segments[i].Faults[j].At = new(newPoint(plannedFault{f, index, i, segment}))
			}
			index++
		}
	}
	return s.Made(segments)
}

func (f plannedFault) hitIn(t *history.Traffic) *history.Exchange {
	hit := t.View.ExchangeHitBy(f.index)
	return t.All.First(func(x *history.Exchange) bool { return hit != nil && x.First == hit.First })
}

// segmentStart returns the index in the history from which the fault's point counts.
func (f plannedFault) segmentStart(t *history.Traffic) int {
	return slices.IndexFunc(t.View.Events, func(e history.Event) bool { return e.Kind == history.KindSegment && e.Segment == f.segmentIndex })
}

func countedSince(t *history.Traffic, p faults.Point, index int) history.Exchanges {
	return slices.DeleteFunc(slices.Clone(t.All), func(x *history.Exchange) bool { return x.ReceivedIndex < index || !x.IsCountedBy(p) })
}

// pointOf returns the fault's point with as much of the exchange's meaning as the history proves.
func (f plannedFault) pointOf(t *history.Traffic, x *history.Exchange) faults.Point {
	p := *f.At
	if x == nil || p.For != "" || !x.IsCountedBy(p) {
		return p
	}
	if MayHitBackground(f.Fault) {
		p.Of = x.Of
		p.N = slices.Index(countedSince(t, p, f.segmentStart(t)), x) + 1
	}
	call := f.callServedBy(t.View, x)
	if call == nil {
		return p
	}
	start := t.View.IndexOf(call)
	counted := countedSince(t, p, start)
	counted = counted[:slices.Index(counted, x)+1]
	// If other work is still going on at the call, timing decides which number the exchange gets.
	isOtherWork := func(x *history.Exchange) bool { return t.View.WhyNotFor(call.Call.Order, x) != "" }
	isInFlight := func(x *history.Exchange) bool {
		return x.IsCountedBy(p) && x.ReceivedIndex < start && x.DoneIndex > start
	}
	if !counted.Any(isOtherWork) && !t.All.Any(isInFlight) {
		p.For, p.N = call.Call.Order, len(counted)
	}
	return p
}

// callServedBy returns the last call before the exchange, if the exchange follows that call in every trial. Another fault,
// or a workload that does not wait for the outbox, lets the work for several calls overlap.
func (f plannedFault) callServedBy(v *history.View, x *history.Exchange) *history.Event {
	isAlone := len(f.segment.Faults) == 1 && f.Until == nil && len(f.Drop) == 0
	hasStableNumber := x.IsWork() && x.Kind != label.KindSelect && x.Kind != label.KindStatus
	if !isAlone || !hasStableNumber || !f.segment.Pace.WaitsBetweenSteps() {
		return nil
	}
	for _, call := range slices.Backward(v.Calls) {
		if call.Seq > x.First.Seq {
			continue
		}
		step := slices.IndexFunc(f.segment.Workload, func(s scenario.Step) bool { return s.Has(call.Call.Order) && len(s.Apart()) == 0 })
		// After the first step, an exchange without a name may be late work for an earlier order.
		if step == 0 || step > 0 && len(v.OrdersOf(x)) > 0 {
			return call
		}
		break
	}
	return nil
}
