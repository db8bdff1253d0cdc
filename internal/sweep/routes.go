package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/routechange"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Routes is what the manifest's requests have shown. It is zero for a manifest without that key.
type Routes struct {
	// Judged are the routes that owe something, in the order of the requests. At most one of them can be repeated.
	Judged []*trial.Route
	// Batch sends the requests of several of them. It may be nil.
	Batch *trial.Route
	// Unjudged are those that may owe something, and get no trial.
	Unjudged []UnjudgedRoute
	// Silent names the writing routes without an output. Notes say what else is not tested, and Doubts why the run cannot pass.
	Silent, Notes, Doubts []string
	// Changes say how the routes differ from those of the manifest.
	Changes []routechange.Change
	// WarningsOfTests are about the code that has run in the tests' own process.
	WarningsOfTests []report.Violation
	// HasDoubtfulSplit means that the lines of the tests may show another.
	HasDoubtfulSplit bool
	// LineByRoute has the line that stores the event of a transaction, if it is known.
	LineByRoute map[string]*report.SourceLine
	// LearnRest is set if only the suspects have been learned, see [Options.TriesSuspectsFirst]. It returns all routes.
	LearnRest func(context.Context, *Run) (Routes, error)
}

func (r Routes) withBatch() []*trial.Route {
	if r.Batch == nil {
		return r.Judged
	}
	return append(slices.Clip(r.Judged), r.Batch)
}

// RouteSource returns a run's routes, or at least those that the scenario needs.
type RouteSource func(context.Context, *Run, scenario.Scenario) (Routes, error)

// UnjudgedRoute is a route with the reason why it has no verdict.
type UnjudgedRoute struct{ Name, Why string }

// routeState holds the routes of a run.
type routeState struct {
	Routes
	// lead plays the scenarios that name no route. It is nil if the manifest has an order of its own.
	lead *trial.Route
	// whyLeftOutByRun has the fault-free runs that did not repeat what was learned.
	whyLeftOutByRun sync.Map
}

// UseRoutes must be called before the first trial.
func (r *Run) UseRoutes(routes Routes) {
	if names := processNamesOf(r.Target.Manifest); manifest.HasOnlyRoutes(r.Target.Manifest) && r.progress.reword == nil {
		r.progress.reword = func(text string) string { return report.InOwnWords(text, names) }
	}
	if r.routes.Routes = routes; routes.LearnRest != nil {
		return
	}
	if manifest.HasOnlyRoutes(r.Target.Manifest) && len(routes.Judged) > 0 {
		r.routes.lead = routes.Judged[max(0, slices.IndexFunc(routes.Judged, func(x *trial.Route) bool { return x.Repeated != nil }))]
		r.Baselines.defaultRoute = r.routes.lead.Name
		if why := r.routes.lead.WhyNeverOverlapping(); why != "" {
			r.notes.add(properties.Note{Text: "No trial shows whether the relay skips an event that commits after a newer one: " + why + "."})
		}
	}
	for _, text := range routes.Notes {
		r.notes.add(properties.Note{Text: text})
	}
}

// RequestObserver is a [Job] that can play the manifest's requests.
type RequestObserver interface {
	ObserveRequestsWith(ctx context.Context, o trial.Options, use trial.Observer) error
}

// OnJobs calls do n times, on as many jobs as the machine has room for. The error is [trial.ErrGivenUp] once the budget has ended.
func (r *Run) OnJobs(ctx context.Context, n int, do func(ctx context.Context, job RequestObserver, i int) error) error {
	budget := NewBudget(r.Options.Budget, r.startedAt)
	return parallel.Times(ctx, r.Pool, n, func(ctx context.Context, worker, i int) error {
		job, canObserve := r.Pool.jobOfWorker(worker).(RequestObserver)
		if !canObserve || budget.isUsedUp() {
			return trial.ErrGivenUp
		}
		if r.Options.Budget > 0 { // a test command may take any time
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, budget.deadline)
			defer cancel()
		}
		if err := do(ctx, job, i); err == nil || !budget.isUsedUp() {
			return err
		}
		return trial.ErrGivenUp
	})
}

// routeOf returns the route that plays the scenario, or nil.
func (r *Run) routeOf(s scenario.Scenario) *trial.Route {
	if s.Route == "" {
		return r.routes.lead
	}
	for _, route := range r.routes.withBatch() {
		if route.Name == s.Route {
			return route
		}
	}
	return nil
}

// whyNotApplicable says why the scenario cannot run with this target and these servers, or returns "".
func (r *Run) whyNotApplicable(s scenario.Scenario) string {
	return cmp.Or(r.whyRouteDoesNotFit(s), r.Pool.Jobs[0].WhyNotApplicable(s))
}

func (r *Run) whyRouteDoesNotFit(s scenario.Scenario) string {
	if route := r.routeOf(s); route != nil {
		return trial.WhyRouteDoesNotFit(route, s)
	}
	if s.Route == "" && !manifest.HasOnlyRoutes(r.Target.Manifest) {
		return ""
	}
	for _, u := range r.routes.Unjudged {
		if u.Name == s.Route || s.Route == "" {
			return u.Name + " is not judged, because " + u.Why
		}
	}
	return "no request of the manifest has the route " + s.Route + " and an output; " + yamlfile.SuggestName(s.Route, slices.Sorted(maps.Keys(r.Target.Routes)))
}

// hasOrder reports whether some request can be sent again and again, as batches, races and incidents need it.
func (r *Run) hasOrder() bool {
	_, hasFailed := r.routes.whyLeftOutByRun.Load(plan.RunStepwise)
	lead := r.routes.lead
	isRepeated := lead != nil && lead.Repeated != nil && !hasFailed
	return isRepeated || r.Options.Route == "" && !manifest.HasOnlyRoutes(r.Target.Manifest)
}

const whyNoOrder = "no route can be repeated with fresh values"

// withRouteRuns returns the runs of the orders, if there are orders, and then one for each route.
func (r *Run) withRouteRuns(ofOrders []plan.Run) (runs []plan.Run) {
	for _, run := range ofOrders {
		isLeftOut := run.Scenario.Overlaps() && r.routes.lead != nil && !r.routes.lead.MayOverlap()
		run.Scenario.Route = r.Baselines.defaultRoute
		if r.hasOrder() && !isLeftOut {
			runs = append(runs, run)
		}
	}
	if len(r.Options.Incidents) > 0 {
		return runs
	}
	for _, route := range r.routes.withBatch() {
		runs = append(runs, r.runsOf(route)...)
	}
	return runs
}

// runsOfSuspects names the runs that the likeliest cells are planned from.
func (r *Run) runsOfSuspects() (names []string) {
	for _, route := range r.routes.Judged {
		if route.IsSuspect {
			names = append(names, plan.RunOfRoute(route.Name))
		}
	}
	return names
}

func (r *Run) runsOf(route *trial.Route) []plan.Run {
	return plan.RunsOfRoute(TargetShape(r.Target, 1), shapeOf(route))
}

func shapeOf(r *trial.Route) plan.RouteShape {
	hasOutputsToJudge := len(r.Outputs) > 0 && (r.CanFail() || r.FailsWithoutFault())
	return plan.RouteShape{
		Name: r.Name, IsTransaction: r.IsTransaction(), HasOutputs: hasOutputsToJudge || r.HasUndoneOutboxRow, Key: r.KeyKind(),
		IsBatch: r.Name == route.NameOfBatch, IsNumbered: r.Ordering.IsNumbered, HasSeveralSubjects: r.HasSeveralSubjects(),
		HasCalls: r.Resend.HasCalls(), HasAmount: r.Resend.HasAmount(), NeedsRetry: r.NeedsRetry(), MayKeepRolledBack: r.Resend.MayKeepRolledBack(),
	}
}

func (r *Run) routeShapes() map[string]plan.RouteShape {
	shapes := map[string]plan.RouteShape{}
	for _, route := range r.routes.withBatch() {
		shape := shapeOf(route)
		shape.ShowsOnlyOrdering = shape.IsBatch && r.hasOrder()
		shapes[route.Name] = shape
	}
	return shapes
}

// routesForRelays returns one route for each way out of the service that the orders do not take.
func (r *Run) routesForRelays() (names []string) {
	isTested := map[string]bool{}
	if lead := r.routes.lead; lead != nil && r.hasOrder() {
		isTested[cmp.Or(lead.Repeated, lead.Route).Relay()] = true // the repeats may not have confirmed a consumer's effects
	}
	for _, route := range r.routes.Judged {
		if !isTested[route.Relay()] && route.HasRelay() {
			names, isTested[route.Relay()] = append(names, route.Name), true
		}
	}
	return names
}

// routesForHandlers returns one route for each handler that neither the orders nor [Run.routesForRelays] reach.
func (r *Run) routesForHandlers() (names []string) {
	forRelays, isTested := r.routesForRelays(), map[string]bool{}
	isFullyTested := func(x *trial.Route) bool {
		return slices.Contains(forRelays, x.Name) || x == r.routes.lead && r.hasOrder()
	}
	for _, route := range slices.Concat(lists.Keep(r.routes.Judged, isFullyTested), r.routes.Judged) {
		for _, handler := range route.Handlers() {
			if !isTested[handler] && !isFullyTested(route) {
				names = lists.AppendNew(names, route.Name)
			}
			isTested[handler] = true
		}
	}
	return names
}

func (r *Run) lacksOutbox(s scenario.Scenario) bool {
	route := r.routeOf(s)
	return route != nil && len(route.Outbox) == 0 && len(route.Unstored) > 0
}

// wouldRepeatDualWrite reports whether a quick run can spare a cell. Nearly each fault in an app without an outbox costs an event,
// each proof takes long, and all have the same fix. The route's handlers still get their faults.
func (r *Run) wouldRepeatDualWrite(c plan.Cell) bool {
	if !r.Options.Quick || !r.lacksOutbox(c.Scenario) || c.Fault.Target().Is(faults.Consumer) {
		return false
	}
	return r.Findings.HasProven(r.routeOf(c.Scenario).Name, report.IsDualWrite)
}

// whyRunIsLeftOut returns a reason if a fault-free trial of a route has not repeated what was learned. That is no bug of the target,
// and the other routes go on.
func (r *Run) whyRunIsLeftOut(run plan.Run, t triage.Trial, err error) string {
	route := r.routeOf(run.Scenario)
	_, isRouteRun := plan.RouteOfRun(run.Name)
	switch failure, isTargetErr := errors.AsType[*trial.TargetError](err); {
	case route == nil:
	case isTargetErr:
		return "without any fault, " + strings.TrimSpace(failure.Instance+" "+failure.What)
	case err != nil || t.InfraErr != nil:
	case t.Judgement.Verdict == properties.UnknownResult:
		return "without any fault, " + cmp.Or(triage.FirstReasons(t), t.WhyUnknown())
	case route.FailsWithoutFault(), plan.IsResendRun(run.Name):
	case isRouteRun, run.Name == plan.RunStepwise && !route.CountsPending: // without an outbox, a repeat may owe less by design
		return describeOtherFootprint(t.Judgement)
	}
	return ""
}

func describeOtherFootprint(j properties.Judgement) string {
	for _, p := range j.Results {
		isLearned := slices.Contains([]string{properties.NoLostEvent, properties.NoGhostEvent, properties.AppliedOnce}, p.Property)
		if isLearned && len(p.Violations) > 0 {
			return "it did something else the second time: " + p.Violations[0].Summary
		}
	}
	return ""
}

// leaveOut keeps a run from getting cells.
func (rec *Recorder) leaveOut(run plan.Run, why string) {
	rec.run.routes.whyLeftOutByRun.Store(run.Name, why)
	if name, isOfRoute := plan.RouteOfRun(run.Name); name == route.NameOfBatch && isOfRoute {
		rec.run.notes.add(properties.Note{Text: "The batch of " + name + " is left out: " + why + "."})
	} else if !isOfRoute {
		rec.run.notes.add(properties.Note{Text: fmt.Sprintf("The %s run of %s is left out: %s.", run.Name, run.Scenario.Route, why)})
	}
}

func (r *Run) whyLeftOut(runName string) string {
	why, _ := r.routes.whyLeftOutByRun.Load(runName)
	text, _ := why.(string)
	return text
}

// countTestedCells returns two maps whose keys are routes.
func (r *Run) countTestedCells() (inAll map[string]int, byProcess map[string]map[faults.Role]int) {
	inAll, byProcess = map[string]int{}, map[string]map[faults.Role]int{}
	for _, c := range r.coverage.singleFaultCells {
		if status := r.coverage.cellByName[c.String()].Status; status != report.Exercised && status != report.Violated {
			continue
		}
		name := c.Scenario.Route
		inAll[name]++
		if byProcess[name] == nil {
			byProcess[name] = map[faults.Role]int{}
		}
		if process := c.Fault.Target().Role; process != "" {
			byProcess[name][faults.Role(process)]++
		}
	}
	return inAll, byProcess
}

// addRoutes adds a line for each route to the result, and the reasons why they keep it from passing.
func (r *Run) addRoutes(out *report.Result) {
	cellsByRoute, cellsByProcess := r.countTestedCells()
	var relays []string
	for _, route := range r.routes.Judged {
		line := r.lineOf(route)
		line.Ways, line.CellsByProcess = r.waysOf(route), cellsByProcess[route.Name]
		if route.HasRelay() {
			relays = lists.AppendNew(relays, route.Relay())
			line.Relay = slices.Index(relays, route.Relay()) + 1
		}
		if line.Cells = cellsByRoute[route.Name]; line.Cells+line.Races == 0 && r.hasTriedAllFaults(*out) {
			line.WhyUnjudged = cmp.Or(line.WhyUnjudged, "no fault fired during its request")
		}
		out.Routes = append(out.Routes, line)
	}
	for _, u := range r.routes.Unjudged {
		out.Routes = append(out.Routes, report.Route{Name: u.Name, WhyUnjudged: u.Why})
	}
	for _, route := range out.Routes {
		if route.WhyUnjudged != "" {
			out.Why = append(out.Why, route.Name+" is not judged: "+route.WhyUnjudged)
		}
	}
	out.Changes, out.ProcessNames = r.routes.Changes, processNamesOf(r.Target.Manifest)
	if slices.ContainsFunc(out.Changes, routechange.Change.IsRenaming) { // only the owner knows who else needs the old name
		out.Why = append(out.Why, "a route or an event has another name than in the manifest, and that change has yet to be accepted")
	}
	r.addWarningsOfTests(out)
	out.HasBatchOfRoutes = r.routes.Batch != nil && r.whyLeftOut(plan.RunOfRoute(r.routes.Batch.Name)) == ""
	out.SilentRoutes, out.Why, out.HasNoOrder = r.routes.Silent, append(out.Why, r.routes.Doubts...), !r.hasOrder()
	if len(r.Options.Incidents) > 0 { // they play only the repeated route, which the path of an event names
		out.Routes, out.SilentRoutes = nil, nil
	}
}

// lineOf returns what the route's fault-free runs have shown.
func (r *Run) lineOf(route *trial.Route) report.Route {
	entry := route.Entry()
	line := report.Route{Name: route.Name, Decides: entry.Decides, Owes: entry.Owes, Once: entry.Once, Key: route.KeyKind(), LeftOut: route.LeftOut}
	line.IsTransaction, line.Line, line.Subjects = route.IsTransaction(), r.routes.LineByRoute[route.Name], route.Subjects()
	for _, run := range r.runsOf(route) {
		line.WhyUnjudged = cmp.Or(line.WhyUnjudged, r.whyLeftOut(run.Name))
		if _, isRecorded := r.Recorder.recordingOfRun(run.Name); isRecorded && run.Scenario.Races() {
			line.Races++
		}
	}
	return line
}

// hasTriedAllFaults reports whether the run has passed all its cells, and no option has narrowed them.
func (r *Run) hasTriedAllFaults(out report.Result) bool {
	isNarrowed := r.Options.Faults != nil || r.Options.PointFilter != "" || out.Shard != nil
	hasPassed := out.Verdict == properties.Pass && out.Complete() && r.coverage.hasTestedCell()
	return hasPassed && !isNarrowed
}
