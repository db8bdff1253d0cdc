package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

const routeRunPrefix = "route "

// RouteRun returns the fault-free run that sends one recorded request.
func RouteRun(s TargetShape, route string) Run {
	s.Orders, s.CanRollBackOrders = 1, false
	run := Runs(s)[0]
	run.Name, run.Scenario.Route = RunOfRoute(route), route
	return run
}

// RunsWith returns [Runs], after all that a route may have if the named run is one of a route.
func RunsWith(s TargetShape, name string) []Run {
	if route, isRouteRun := RouteOfRun(name); isRouteRun {
		return append(RunsOfRoute(s, RouteShape{Name: route, HasOutputs: true, Key: history.SureKey, HasAmount: true}), Runs(s)...)
	}
	return Runs(s)
}

// RunOfRoute returns the name of a [RouteRun].
func RunOfRoute(route string) string { return routeRunPrefix + route }

// DescribeRun returns what a sentence calls the named run, such as "batch run".
func DescribeRun(name string) string {
	if _, isRouteRun := RouteOfRun(name); isRouteRun {
		return `run "` + name + `"`
	}
	return name + " run"
}

// RouteOfRun returns the route of one of the [RunsOfRoute].
func RouteOfRun(name string) (route string, isRouteRun bool) {
	for _, ending := range resendEndings() {
		name = strings.TrimSuffix(name, ending)
	}
	return strings.CutPrefix(name, routeRunPrefix)
}

// routePlan gives a route the faults at its own code: the request, the sending of each output, and the handlers. One route of each
// relay also gets all that a stepwise run of one order would.
func routePlan(rec Recording, o Options) RunPlan {
	if IsResendRun(rec.Run.Name) {
		return resendPlan(rec, o)
	}
	if rec.Run.Scenario.Pace == scenario.Batch {
		return batchPlan(rec, o)
	}
	stepwise := rec
	stepwise.Run.Name, o.HasSingleOrder, o.OmitsAlikeCells = RunStepwise, true, false
	run, p := parseForOptions(stepwise, o), RunPlan{Recording: rec}
	cells := withSuspectsFirst(ownCellsOfRoute(run, o), run, o)
	testsRelay := slices.Contains(o.RoutesForRelays, rec.Run.Scenario.Route)
	if testsRelay {
		ofRelay := ForRun(stepwise, o)
		cells, p.CellsLeft = append(cells, ofRelay.Cells...), ofRelay.CellsLeft
	} else {
		cells = slices.DeleteFunc(cells, func(c Cell) bool { return c.Rank == rankLikely }) // the relay's claim
	}
	if slices.Contains(o.RoutesForHandlers, rec.Run.Scenario.Route) {
		cells = append(cells, cellsOfHandlers(stepwise, o)...)
	}
	if o.RouteByName[rec.Run.Scenario.Route].NeedsRetry {
		cells = slices.DeleteFunc(cells, run.hitsRequest)
	}
	isPlanned := map[string]bool{}
	for _, c := range cells {
		c.MayHaveOwnRepair = isFailedFirstPublish(c) && (testsRelay || c.Fault.At.Link.Is(faults.App))
		if c.RunName = rec.Run.Name; hasOneOrder(c.Scenario) && !isPlanned[c.String()] {
			p.Cells, isPlanned[c.String()] = append(p.Cells, c), true
		}
	}
	return p
}

// batchPlan leaves the faults of the requests to their own routes.
func batchPlan(rec Recording, o Options) RunPlan {
	batch := rec
	batch.Run.Name, o.HasSingleOrder = RunBatch, true
	run, p := parseForOptions(batch, o), RunPlan{Recording: rec}
	var cells []Cell
	shape := o.RouteByName[rec.Run.Scenario.Route]
	if !shape.ShowsOnlyOrdering {
		cells = slices.DeleteFunc(ForRun(batch, o).Cells, run.hitsRequest)
	}
	// A relay inside the app may send the first event between the requests. If that fails, both events wait.
	if publishes := newAnchorLocator(run, o).publishes(); shape.IsNumbered && len(publishes) > 0 {
		d := newCellBuilder(run, o)
		d.addFailuresOfPublish(publishes[0])
		cells = append(cells, d.cells...)
	}
	isPlanned := map[string]bool{}
	for _, c := range cells {
		c.RunName = rec.Run.Name
		if hasOneOrder(c.Scenario) && !isPlanned[c.String()] {
			p.Cells, isPlanned[c.String()] = append(p.Cells, c), true
		}
	}
	return p
}

func hasOneOrder(s scenario.Scenario) bool {
	placed, aborted := s.Orders()
	return len(placed)+len(aborted) == 1
}

func ownCellsOfRoute(run *parsedRun, o Options) []Cell {
	token, d := firstOrder(run.Scenario.Workload[0]), newCellBuilder(run, o)
	ofRequest := firstAndLastOfEachSeries(run.appExchangesOf(token, 0))
	publishes := firstAndLastOfEachSeries(lists.Keep(run.exchanges, func(e *history.Exchange) bool { return e.IsPublish() && e.HasOrder(token) }))
	var ofHandlers history.Exchanges
	for _, step := range run.completedSteps(run.stepsOfCall(token)) {
		if step.Kind == eventpath.Effect || step.Last().Role() == faults.Consumer && !o.Quick {
			ofHandlers = append(ofHandlers, step.Exchanges...)
		}
	}
	if ofHandlers = firstAndLastOfEachSeries(ofHandlers); o.Quick {
		d.addQuickCellsOfRoute(ofRequest, slices.Concat(publishes, ofHandlers))
	} else {
		d.addAppCells(slices.Concat(ofRequest, publishes, ofHandlers))
	}
	d.addHangUps(ofRequest, publishes)
	d.addKillsOfChildren(ofHandlers)
	d.addLags(ofRequest)
	d.addRefusalOfLastMail(publishes)
	d.replaceNeedlessKills()
	d.markCellsThatMayNotRecur(d.cells)
	return d.cells
}

// replaceNeedlessKills gives a cut to each point at which a kill of the app would leave the same state: before its first lasting change
// for the request, and after its last. A kill costs a start, and the app gets one from the route that tests its relay.
func (d *cellBuilder) replaceNeedlessKills() {
	if !d.options.wantsFaultKind(faults.Cut) {
		return
	}
	var lasting []int
	for i, e := range d.run.exchanges {
		if e.IsOf(faults.App) && d.run.stepOf(e) >= 0 && makesLastingChange(e) {
			lasting = append(lasting, i)
		}
	}
	isNeedless := func(c Cell) bool {
		at := d.run.exchangeIndexOf(*c.Fault.At)
		isBetween := len(lasting) > 0 && lasting[0] <= at && at < lasting[len(lasting)-1]
		return c.Fault.Do == faults.Kill && c.Fault.Target().Is(faults.App) && !isBetween
	}
	for _, c := range lists.Keep(d.cells, isNeedless) {
		d.addQuickCut(d.run.exchanges[d.run.exchangeIndexOf(*c.Fault.At)], c.Fault.At.Moment)
	}
	d.cells = slices.DeleteFunc(d.cells, isNeedless)
}

func (d *cellBuilder) markCellsThatMayNotRecur(cells []Cell) {
	for i, c := range cells {
		at := d.run.exchanges[d.run.exchangeIndexOf(*c.Fault.At)]
		cells[i].MayNotRecur = !makesLastingChange(at) && !at.Writes()
	}
}

// addQuickCellsOfRoute adds a kill after each lasting change of the route's own code, and makes each of its outputs fail once.
func (d *cellBuilder) addQuickCellsOfRoute(ofRequest, later history.Exchanges) {
	for _, e := range slices.Concat(ofRequest, later) {
		isOfRequest := slices.Contains(ofRequest, e)
		isSentByRelay := e.IsPublish() && !isOfRequest && e.Role() != faults.Consumer // its code is that of all routes
		if makesLastingChange(e) && !isSentByRelay {
			d.addQuickKill(e)
		}
		if e.IsPublish() || makesLastingChange(e) && !isOfRequest {
			d.addQuickCut(e, e.Moments()[0])
		}
	}
	d.addRefusalOfLastWrite(ofRequest)
}

// addRefusalOfLastWrite usually hits the outbox row, whose error the request must not swallow.
func (d *cellBuilder) addRefusalOfLastWrite(ofRequest history.Exchanges) {
	if writes := lists.Keep(ofRequest, (*history.Exchange).Writes); len(writes) > 0 {
		d.addLikeliestRefusal(writes[len(writes)-1])
	}
}

func (d *cellBuilder) addLikeliestRefusal(e *history.Exchange) {
	refusals := refusalChooser{d.run, d.options}.withEveryRefusal(e)
	d.addRefusals(refusals[:min(1, len(refusals))]...)
}

// firstAndLastOfEachSeries keeps the cells of a bulk request from growing with its rows. Two commits are of one series only if
// their transactions have written the same tables.
func firstAndLastOfEachSeries(all history.Exchanges) history.Exchanges {
	const maxFirst = 3
	type series struct {
		history.Series
		of     faults.Access
		writes string
	}
	total, seen, seriesOf, writesByConn := map[series]int{}, map[series]int{}, map[*history.Exchange]series{}, map[int][]string{}
	for _, e := range all {
		key := series{Series: e.Series(), of: e.Of}
		if e.EndsTx() {
			key.writes, writesByConn[e.Conn] = strings.Join(writesByConn[e.Conn], ", "), nil
		} else if e.Writes() && !slices.Contains(writesByConn[e.Conn], string(e.Label)) {
			writesByConn[e.Conn] = append(writesByConn[e.Conn], string(e.Label))
		}
		seriesOf[e] = key
		total[key]++
	}
	return lists.Keep(all, func(e *history.Exchange) bool {
		key := seriesOf[e]
		seen[key]++
		return seen[key] <= maxFirst || seen[key] == total[key]
	})
}

// withoutCellsOfWriter leaves out the faults of the connections on which the harness has committed a transaction of the tests. A row
// of the catalogue stays, because its fault only begins there.
func withoutCellsOfWriter(cells []Cell, rec Recording, o Options) []Cell {
	run, isOfWriter := parseForOptions(rec, o), map[int]bool{}
	view := run.traffic.View
	for _, call := range view.Calls {
		if commits := view.TransactionsOf(call.Call.Order); len(commits) > 0 {
			isOfWriter[commits[0].CommittedBy.Conn] = true
		}
	}
	return slices.DeleteFunc(cells, func(c Cell) bool {
		if c.Fault.At == nil || c.CatalogueRowName != "" {
			return false
		}
		i := run.exchangeIndexOf(*c.Fault.At)
		return i >= 0 && isOfWriter[run.exchanges[i].Conn]
	})
}
