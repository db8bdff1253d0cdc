package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// operationPlan returns the plan of a run for which [IsOperationRun] is true.
func operationPlan(rec Recording, o Options) RunPlan {
	run := parseForOptions(rec, o)
	p := RunPlan{Recording: rec, Cells: operationCells(run, o)}
	if o.Quick {
		o.Quick = false
		p.CellsLeft = max(0, len(operationCells(run, o))-len(p.Cells))
	}
	return p
}

func operationCells(run *parsedRun, o Options) (cells []Cell) {
	if run.Name != RunOperations {
		return orderingCells(run, o)
	}
	steps := run.Scenario.Workload
	isCovered := map[string]bool{}
	run.takeUncoveredSteps(steps[len(steps)-1].Subject(), isCovered) // the stepwise run has their cells
	for i, first := 0, 0; i < len(steps)-1 && i < len(run.steps); i++ {
		if steps[i+1].Place == nil {
			continue
		}
		d := newCellBuilder(run, o)
		d.addAppCells(run.appExchangesOf(firstOrder(steps[i]), i))
		d.addCellsOnOtherPath(firstOrder(steps[i]), isCovered)
		cells, first = append(cells, run.asOperationCells(d.cells, first, i)...), i+1
	}
	return cells
}

// appExchangesOf returns what the app sent for a call: the requests on the connections of its transactions, and its publishes.
// An app that is also the relay publishes in the same way for every operation, so that counts only before the answer.
func (r *parsedRun) appExchangesOf(token string, step int) (list history.Exchanges) {
	v := r.traffic.View
	isOwnConn, lastSeq := map[int]bool{}, 0
	if answer := v.Answer(token); answer != nil {
		lastSeq = answer.Seq
	}
	mayBeOnAnyConn := false
	for _, tx := range v.TransactionsOf(token) {
		if by := tx.CommittedBy; by.First == nil {
			mayBeOnAnyConn = true
		} else {
			isOwnConn[by.Conn], lastSeq = true, max(lastSeq, by.First.Seq)
		}
	}
	for _, e := range r.exchanges {
		isDuringCall := e.First.Seq <= lastSeq
		isOnOwnConn := isOwnConn[e.Conn] || mayBeOnAnyConn && e.Server() == faults.Postgres
		isOwnRequest, publishesEvent := isOnOwnConn && isDuringCall && e.IsWork(), e.IsPublish() && e.HasOrder(token)
		isOwnPublish := publishesEvent && (isDuringCall || r.publisherRole != faults.App)
		isOwn := isOwnRequest || isOwnPublish
		isOfStep := e.IsOf(faults.App) && r.stepOf(e) == step
		if isOwn && isOfStep && !isSessionSetup(e) {
			list = append(list, e)
		}
	}
	return list
}

// addAppCells adds a kill after each lasting change, and breaks the connection or refuses the request at each exchange.
func (d *cellBuilder) addAppCells(exchanges history.Exchanges) {
	chooser := refusalChooser{d.run, d.options}
	for _, e := range exchanges {
		if d.addCellsAt(e); d.options.Quick && !makesLastingChange(e) && !e.Writes() {
			continue
		}
		if refusals := chooser.withEveryRefusal(e); d.options.Quick {
			d.addRefusals(refusals[:min(1, len(refusals))]...)
		} else {
			d.addRefusals(refusals...)
		}
	}
}

// addCellsAt adds the kill and the cuts at one exchange. The quick plan has them only where the exchange changes a server for
// good, because the stepwise run has shown how the role treats a connection that breaks elsewhere.
func (d *cellBuilder) addCellsAt(e *history.Exchange) {
	if makesLastingChange(e) || !d.options.Quick && e.Writes() {
		d.addQuickKill(e)
	}
	for _, m := range e.Moments() {
		if !d.options.Quick || makesLastingChange(e) && (m != faults.After || !e.IsTwoWay()) {
			d.addQuickCut(e, m)
		}
	}
}

// addCellsOnOtherPath adds cells at those steps of a call's events that no earlier call has covered. A handler treats its errors
// itself, as a route does, so its outputs are also refused.
func (d *cellBuilder) addCellsOnOtherPath(token string, isCovered map[string]bool) {
	for _, step := range d.run.takeUncoveredSteps(token, isCovered) {
		if isStepOfHandler(step) {
			d.addAppCells(step.Exchanges)
			continue
		}
		for _, e := range step.Exchanges {
			d.addCellsAt(e)
		}
	}
}

// takeUncoveredSteps returns the steps after a call's commit that isCovered lacks, and adds them to it.
func (r *parsedRun) takeUncoveredSteps(token string, isCovered map[string]bool) (steps []eventpath.Step) {
	// A handler may make two calls that look alike. With this limit, the cells do not grow with the rows of a bulk request.
	const maxAlikeSteps = 2
	handlers, countByKey := handlersOf(r.traffic.View.OperationOf(token)), map[string]int{}
	for _, step := range r.completedSteps(r.stepsOfCall(token)) {
		key := describeStep(step)
		if isStepOfHandler(step) {
			countByKey[key]++
			key = fmt.Sprint(key, handlers, min(countByKey[key], maxAlikeSteps*len(handlers)))
		}
		if step.Kind != eventpath.Commit && !isCovered[key] {
			steps, isCovered[key] = append(steps, step), true
		}
	}
	return steps
}

// handlersOf names the handlers that an operation's events reach. Equal traffic does not prove equal code, so only the type of an
// event lets two operations share a handler.
func handlersOf(o *history.Operation) []string {
	switch {
	case o == nil:
		return []string{history.OpPlace}
	case len(o.Events) == 0, o.AreEventsUnlisted, slices.Contains(o.Events, history.AnyType):
		return []string{"the events of " + o.Name}
	}
	return slices.Compact(slices.Sorted(slices.Values(o.Events)))
}

// isStepOfHandler is false for the claim and the mark with which a consumer relays its own outbox.
func isStepOfHandler(s eventpath.Step) bool {
	isOfRelay := s.Kind == eventpath.Claim || s.Kind == eventpath.Mark
	return s.Kind == eventpath.Effect || s.Last().Role() == faults.Consumer && !isOfRelay
}

func (r *parsedRun) stepsOfCall(token string) []eventpath.Step {
	return append(r.finder().Of(token), r.finder().HandlerStepsOf(token)...)
}

// describeStep returns the same text for two steps whose traffic looks the same.
func describeStep(s eventpath.Step) string {
	return fmt.Sprint(s.Kind, s.Last().Program(), s.Last().Link.Server, s.Changes)
}

// asOperationCells gives each cell a scenario of its own, which has only the order of its operation. The operation is the
// workload's step last, and its order is created in the step first.
func (r *parsedRun) asOperationCells(planned []Cell, first, last int) (cells []Cell) {
	steps := r.Scenario.Workload
	start := first + countPreparingSteps(steps[first:last+1], r.overtakes)
	operation, repeat, preparation := "", history.OpPlace, steps[first:start]
	if do := steps[last].Do; do != nil {
		operation, repeat = do.Operation, do.Operation
	} else {
		operation = steps[last].Place.Operation
	}
	if start == first { // a segment counts its exchanges from its own start, so the first one only starts the roles
		preparation = steps[len(steps)-1:]
	}
	for _, c := range planned {
		at := r.exchanges[r.exchangeIndexOf(*c.Fault.At)]
		segment := scenario.Segment{Workload: steps[start : last+1 : last+1]}
		if segment.Faults = r.countFromStep([]faults.Fault{c.Fault}, start, func(faults.Point) bool { return r.stepOf(at) == last }); segment.Faults == nil {
			continue
		}
		// The client of a request whose commit was not confirmed sends it again.
		if at.Link.Is(faults.App) && at.CommitsWork && c.Fault.Do == faults.Cut && c.Fault.At.Moment == faults.Unanswered && steps[last].Do != nil {
			segment.Workload = append(segment.Workload, stepDoing(repeat, steps[last].Subject()))
		}
		c.RunName, c.Operation, c.Fault = runNameOf(operation), operation, segment.Faults[0]
		c.MayNotRecur = !makesLastingChange(at) && !at.Writes()
		c.Scenario.Workload, c.Scenario.Faults, c.Scenario.Segments = preparation, nil, []scenario.Segment{segment}
		cells = append(cells, c)
	}
	return cells
}

func (r *parsedRun) overtakes(a scenario.Action) bool {
	o := r.traffic.View.OperationOf(manifest.TokenOf(a.Operation, a.Order, 1))
	return o != nil && o.Overtakes
}

// orderingCells makes the publish or the acknowledgement of an order's event fail or wait, while a later event of that order is ready.
func orderingCells(run *parsedRun, o Options) []Cell {
	const maxPublishes = 2
	d, publishes := newCellBuilder(run, o), newAnchorLocator(run, o).publishes()
	switch {
	case run.Name == RunStaleDuplicate:
		d.addQuickCutAtFirstAck()
	case run.Name == RunOrderedBatch:
		for _, e := range publishes[:min(maxPublishes, len(publishes))] {
			d.addFailuresOfPublish(e)
		}
		leaveOutLastOrderAtFirstRefusal(d.cells)
	case run.Name == RunOrderedRelays && len(publishes) > 0 && o.wantsFaultKind(faults.Kill):
		at := publishes[0].Point(publishes[0].Moments()[0], true)
		d.addCell(faults.Fault{At: at, Do: faults.Kill, Later: longerThanCommonTimeout}, rankKillBetweenEffects)
	}
	return d.cells
}

func (d *cellBuilder) addFailuresOfPublish(e *history.Exchange) {
	d.addQuickCut(e, e.Moments()[0])
	refusals := refusalChooser{d.run, d.options}.withEveryRefusal(e)
	d.addRefusals(refusals[:min(1, len(refusals))]...)
}

// leaveOutLastOrderAtFirstRefusal makes sure that the refusal hits the order with several events. A relay that sends rows side by side
// may otherwise begin with the other order.
func leaveOutLastOrderAtFirstRefusal(cells []Cell) {
	for i, c := range cells {
		if last := len(c.Scenario.Workload) - 1; c.Fault.Do == faults.Refuse && c.Fault.At.N == 1 {
			cells[i].Scenario.Workload = c.Scenario.Workload[:last:last]
		}
	}
}
