package plan

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file plans the runs that send a route's request again.

// The names of these runs are that of the route's own run, with one of these endings.
const (
	sentAgain        = ", sent again"
	twiceAtOnce      = ", twice at once"
	twiceAtItsCommit = ", twice at its commit"
	twiceAtItsRead   = ", twice at its read"
)

func resendEndings() []string {
	return []string{sentAgain, twiceAtOnce, twiceAtItsCommit, twiceAtItsRead}
}

// RouteShape says which runs a route has.
type RouteShape struct {
	Name       string
	HasOutputs bool
	// HasSeveralSubjects means that the request leads to different mails.
	HasSeveralSubjects bool
	// IsBatch means that the route only serves to let several events wait.
	IsBatch bool
	// ShowsOnlyOrdering means that another route gets the faults of a batch. IsNumbered is [history.Ordering.IsNumbered].
	ShowsOnlyOrdering, IsNumbered bool
	Key                           history.KeyKind
	// HasCalls means that the request has calls that must not be repeated without a key.
	HasCalls bool
	// HasAmount means that the request moves a number, such as a balance.
	HasAmount bool
	// MayKeepRolledBack means that a request without a key moves an amount, which a rollback must not leave in the app's memory.
	MayKeepRolledBack bool
	// IsTransaction means that the harness commits the request's rows, so that a fault there would test none of the service's code.
	IsTransaction bool
	// NeedsRetry means that no fault may hit the request, unless the sender then tries again.
	NeedsRetry bool
}

// RunsOfRoute returns the fault-free runs of a route. A request without a key may create a second order, so only its calls
// and its amounts are worth a retry.
func RunsOfRoute(s TargetShape, r RouteShape) (runs []Run) {
	if r.IsBatch {
		run := RouteRun(s, r.Name)
		run.Scenario.Pace = scenario.Batch
		return []Run{run}
	}
	if r.HasOutputs {
		runs = append(runs, RouteRun(s, r.Name))
	}
	if r.Key.IsSent() || r.HasCalls || r.MayKeepRolledBack {
		runs = append(runs, resendRun(s, r.Name, sentAgain))
	}
	if r.Key == "" || !s.CanRunTwoApps {
		return runs
	}
	runs = append(runs, resendRun(s, r.Name, twiceAtOnce), resendRun(s, r.Name, twiceAtItsCommit))
	if r.HasAmount { // two copies that have both read the old number write the same new one, which hides their race
		runs = append(runs, resendRun(s, r.Name, twiceAtItsRead))
	}
	return runs
}

func resendRun(s TargetShape, route, ending string) Run {
	run := RouteRun(s, route)
	run.Name, run.Scenario = run.Name+ending, WithSecondCopy(run.Scenario)
	holdByEnding := map[string]scenario.RacePoint{twiceAtOnce: scenario.BeforeWrite, twiceAtItsCommit: scenario.BeforeCommit, twiceAtItsRead: scenario.BeforeRead}
	if hold, isRace := holdByEnding[ending]; isRace {
		run.Scenario.Workload = []scenario.Step{{Race: run.Scenario.Workload, Hold: hold}}
	}
	return run
}

// WithSecondCopy returns a scenario of one order, whose request is sent again at its end.
func WithSecondCopy(s scenario.Scenario) scenario.Scenario {
	placed, _ := s.Orders()
	s.Workload = append(slices.Clip(s.Workload), stepDoing(history.OpPlace, placed[0]))
	return s
}

// WithoutRace returns the scenario in which the copies of a race come one after the other.
func WithoutRace(s scenario.Scenario) scenario.Scenario {
	s.Workload = s.Workload[0].Race
	return s
}

// IsResendRun reports whether the named run sends a route's request again.
func IsResendRun(name string) bool {
	return slices.ContainsFunc(resendEndings(), func(ending string) bool { return strings.HasSuffix(name, ending) })
}

func isRaceOfRoute(name string) bool { return IsResendRun(name) && !strings.HasSuffix(name, sentAgain) }

// resendPlan gives the first copy of the request each fault that costs its sender the answer.
func resendPlan(rec Recording, o Options) RunPlan {
	if isRaceOfRoute(rec.Run.Name) {
		return RunPlan{Recording: rec}
	}
	o.HasSingleOrder, o.OmitsAlikeCells = true, false
	run, shape := parseForOptions(rec, o), o.RouteByName[rec.Run.Scenario.Route]
	d, exchanges := newCellBuilder(run, o), run.exchangesOfFirstCopy(shape)
	if commit := exchanges.Last(func(e *history.Exchange) bool { return e.CommitsWork }); shape.MayKeepRolledBack && commit != nil {
		d.addQuickCut(commit, faults.Before)
	}
	if !shape.Key.IsSent() && !shape.HasCalls {
		exchanges = nil
	} else if !shape.Key.IsSent() { // until its first call, the request has done nothing that a second order would not do too
		exchanges = exchanges[max(0, slices.IndexFunc(exchanges, (*history.Exchange).IsPublish)):]
	}
	if exchanges = firstAndLastOfEachSeries(exchanges); o.Quick {
		for _, e := range exchanges {
			d.addCellsAt(e)
		}
		d.addRefusalOfLastWrite(exchanges)
	} else {
		d.addAppCells(exchanges)
	}
	d.markCellsThatMayNotRecur(d.cells)
	return RunPlan{Recording: rec, Cells: d.cells}
}

// exchangesOfFirstCopy returns the app's work until its first answer, and for a request with a key the commits of the jobs that follow.
// The route's own run has those of its relay, and of the consumers of its events.
func (r *parsedRun) exchangesOfFirstCopy(shape RouteShape) history.Exchanges {
	v, isCommitOfJob := r.traffic.View, map[*history.Event]bool{}
	for _, tx := range v.Commits() {
		x := tx.CommittedBy
		isBeforeSecond := x.First != nil && (len(v.Calls) == 1 || x.First.Seq < v.Calls[1].Seq)
		if !isBeforeSecond || x.First.Seq < v.Calls[0].Seq || !shape.Key.IsSent() {
			continue
		}
		isOfJob := slices.ContainsFunc(tx.Rows, func(row history.Changed) bool { return !slices.Contains(v.Trial.KnownOutbox(), row.Table) })
		isCommitOfJob[x.First] = isOfJob && (x.Role() != faults.Consumer || !shape.HasOutputs)
	}
	return lists.Keep(r.exchanges, func(e *history.Exchange) bool {
		isOfRequest := e.IsWork() && !isSessionSetup(e) && r.isOfFirstRequest(e)
		return isCommitOfJob[e.First] || isOfRequest
	})
}

func (r *parsedRun) isOfFirstRequest(e *history.Exchange) bool {
	v := r.traffic.View
	call, answer := v.Calls[0], v.Answer(v.Calls[0].Call.Order)
	isDuringCall := answer != nil && call.Seq < e.First.Seq && e.First.Seq < answer.Seq
	return e.IsOf(faults.App) && isDuringCall
}

// hitsRequest reports whether a cell's fault fires while the app works on the first request.
func (r *parsedRun) hitsRequest(c Cell) bool {
	if c.Fault.At == nil {
		return false
	}
	i := r.exchangeIndexOf(*c.Fault.At)
	return i >= 0 && r.isOfFirstRequest(r.exchanges[i])
}
