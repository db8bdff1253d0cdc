package plan

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// PathStep is a step on the path of an event, with the places at which a fault hits it.
type PathStep struct {
	eventpath.Step
	// ofAllOrders has the exchanges of this step for every order and every consumer.
	ofAllOrders history.Exchanges
}

// IsHitBy reports whether the fault fires at the step, for any order.
func (s PathStep) IsHitBy(f faults.Fault) bool {
	return f.At != nil && s.ofAllOrders.Any(func(e *history.Exchange) bool {
		isAlike := e.Series() == history.SeriesOf(*f.At) && e.Of == f.At.Of
		return e.IsNamedBy(*f.At) || isAlike && !needsOwnCells(e)
	})
}

// Path returns the path of an event in a stepwise run. It leaves out the steps of a role that the harness plays.
func Path(rec Recording) (path []PathStep) {
	run := parseRecording(rec)
	finder := run.finder()
	for _, step := range run.typicalPath(finder.WholePathOf) {
		path = append(path, PathStep{Step: step})
	}
	for _, order := range finder.Orders() {
		isTaken := make([]bool, len(path))
		for _, step := range run.completedSteps(finder.WholePathOf(order)) {
			isLike := func(known PathStep) bool { return areAlike(known.Step, step) }
			// Two marks of one order may look alike, and so do the steps of two consumers, of which the path has one.
			at := -1
			for i := range path {
				if isLike(path[i]) && (at < 0 || isTaken[at]) {
					at = i
				}
			}
			if at < 0 {
				continue
			}
			isTaken[at] = true
			path[at].ofAllOrders = append(path[at].ofAllOrders, step.Exchanges...)
		}
	}
	return path
}

// typicalPath returns the path of the order that [parsedRun.exchangesOfOneOrder] takes, for one consumer of each program.
func (r *parsedRun) typicalPath(pathOf func(order string) []eventpath.Step) (path []eventpath.Step) {
	placed, _ := r.Scenario.Orders()
	if len(placed) == 0 {
		return nil
	}
	for _, step := range r.completedSteps(pathOf(placed[indexOfTypicalOrder(len(placed))])) {
		isRepeat := slices.ContainsFunc(path, func(known eventpath.Step) bool { return areAlike(known, step) })
		if !isRepeat || step.Last().Role() != faults.Consumer {
			path = append(path, step)
		}
	}
	return path
}

// indexOfTypicalOrder prefers the second order, because the first may still set things up. With fewer than three orders it
// takes the first, because the order that is rolled back comes next.
func indexOfTypicalOrder(orders int) int {
	if orders >= 3 {
		return 1
	}
	return 0
}

// completedSteps replaces the exchanges of the steps by those at which a fault can fire, and drops a step that has none.
func (r *parsedRun) completedSteps(steps []eventpath.Step) (completed []eventpath.Step) {
	for _, step := range steps {
		var sites history.Exchanges
		for _, e := range step.Exchanges {
			if site := r.completedExchange(e); site != nil {
				sites = append(sites, site)
			}
		}
		if step.Exchanges = sites; len(sites) > 0 {
			completed = append(completed, step)
		}
	}
	return completed
}

// needsOwnCells reports whether a cell at a similar exchange cannot stand for one at this exchange of the path. A claim and a
// mark may look alike. For a read, and for the consumers, one of its kind is enough.
func needsOwnCells(e *history.Exchange) bool {
	return e.Role() != faults.Consumer && e.HasVisibleEffect()
}

// exchangesOfOneOrderAndPath adds the exchanges of the order's path to [parsedRun.exchangesOfOneOrder], and says which
// of the result are on that path.
func (r *parsedRun) exchangesOfOneOrderAndPath() (list history.Exchanges, isOnPath map[*history.Exchange]bool) {
	list, isOnPath = r.exchangesOfOneOrder(), map[*history.Exchange]bool{}
	labelOf := func(e *history.Exchange) label.Label { return r.distinctLabelAt(slices.Index(r.exchanges, e)) }
	for _, step := range r.typicalPath(r.finder().Of) {
		for _, e := range step.Exchanges {
			known := list.First(func(x *history.Exchange) bool {
				standsForIt := !needsOwnCells(e) && x.SeriesOfHop() == e.SeriesOfHop() && labelOf(x) == labelOf(e)
				return x == e || standsForIt
			})
			if known == nil {
				known, list = e, append(list, e)
			}
			isOnPath[known] = true
		}
	}
	slices.SortFunc(list, history.CompareBySendTime)
	return list, isOnPath
}

// exchangesOnPaths returns the exchanges of every order's steps, or only of the steps of some kinds. It returns none
// outside the stepwise run, because the paths of orders that overlap cannot be told apart.
func (r *parsedRun) exchangesOnPaths(kinds ...eventpath.Kind) map[*history.Exchange]bool {
	isOnPath := map[*history.Exchange]bool{}
	if r.Name != RunStepwise {
		return isOnPath
	}
	for _, order := range r.finder().Orders() {
		for _, step := range r.completedSteps(r.finder().Of(order)) {
			for _, e := range step.Exchanges {
				isOnPath[e] = isOnPath[e] || len(kinds) == 0 || slices.Contains(kinds, step.Kind)
			}
		}
	}
	maps.DeleteFunc(isOnPath, func(_ *history.Exchange, isOn bool) bool { return !isOn })
	return isOnPath
}

// mayBelongTo returns a filter for the exchanges of one kind of step. It lets all pass if the run shows no such step.
func (r *parsedRun) mayBelongTo(kind eventpath.Kind) func(*history.Exchange) bool {
	isOfStep := r.exchangesOnPaths(kind)
	return func(e *history.Exchange) bool { return len(isOfStep) == 0 || isOfStep[e] }
}

// completedExchange returns the run's own copy of an exchange, or nil if no fault can fire at it.
func (r *parsedRun) completedExchange(e *history.Exchange) *history.Exchange {
	return r.exchanges.First(func(x *history.Exchange) bool { return x.First.Seq == e.First.Seq })
}
