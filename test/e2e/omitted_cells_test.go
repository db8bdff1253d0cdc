package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// omittedBug is a bug that shows in the cells that a planning rule leaves out.
type omittedBug struct {
	reason string
	target func(*testing.T) targets.Target
	orders int
	// points limits both the visited and the omitted cells.
	points string
	// leftOut selects the omitted cells that belong to this rule.
	leftOut func(plan.Cell) bool
}

// omittedBugs has a bug for every rule that leaves cells out. The omitted cells show the bug, and the visited cells
// must show it too.
var omittedBugs = []omittedBug{
	{plan.ReasonIdle, func(t *testing.T) targets.Target { return variation(t, "relay-skips-after-a-broken-poll") }, 2, "relay.0/postgres", func(c plan.Cell) bool {
		return c.Fault.Do == faults.Cut && c.Fault.At.N > 1 && c.Fault.At.Label == "select outbox idle"
	}},
	{plan.ReasonSetup, func(t *testing.T) targets.Target { return variation(t, "consumer-skips-after-a-broken-pull") }, 2, "consumer.0/broker", func(c plan.Cell) bool {
		return c.Fault.Do == faults.Cut && c.Fault.At.N > 2 && c.Fault.At.Label == "pull" && c.RunName == "stepwise"
	}},
	{plan.ReasonEquivalent, func(t *testing.T) targets.Target { return findBuiltin(t, "save-then-send").Target }, 1, "app.0/postgres", func(c plan.Cell) bool {
		return c.Fault.Do == faults.Kill && c.Fault.At.Label == "commit" && c.Fault.At.Moment == faults.After
	}},
	{plan.ReasonNextRequest, func(t *testing.T) targets.Target { return findBuiltin(t, "send-inside-transaction").Target }, 1, "app.0/postgres", func(c plan.Cell) bool {
		return c.Fault.Do == faults.Cut && c.Fault.At.Label != "commit" && c.Fault.At.Moment == faults.After
	}},
	{plan.ReasonTransient, func(t *testing.T) targets.Target {
		target := findBuiltin(t, "send-then-save").Target
		target.App.Abort = false // an abort would show the bug without a fault
		return target
	}, 1, "app.0/postgres", func(c plan.Cell) bool {
		return c.RunName == plan.RunStepwise && c.Fault.At.Label == "begin" && c.Fault.At.Moment != faults.After
	}},
	{plan.ReasonSecondConnection, func(t *testing.T) targets.Target {
		target := variation(t, "app-commits-on-two-connections")
		// The event's commit is slower, so it is still running when the order's commit ends.
		addSchema(slowCommitSchema("outbox", 0.05))(&target)
		return target
	}, 1, `app.0/postgres "commit"`, func(c plan.Cell) bool {
		return slices.ContainsFunc(c.Fault.Drop, func(p faults.Point) bool { return p.Link == c.Fault.At.Link })
	}},
	{plan.ReasonSameSetup, func(t *testing.T) targets.Target { return variation(t, "app-degrades-after-a-broken-start") }, 2, `app.0/postgres "connect" #1`, func(c plan.Cell) bool {
		return c.RunName == plan.RunBatch && c.Fault.Do == faults.Cut
	}},
	{plan.ReasonNotARelay, func(t *testing.T) targets.Target { return withRelays(findBuiltin(t, "save-then-send").Target, 2) }, 1, `app.0/postgres "commit"`, func(c plan.Cell) bool {
		return c.RunName == plan.RunReplicas
	}},
	{plan.ReasonBeforeOverlap, func(t *testing.T) targets.Target { return findBuiltin(t, "save-then-send").Target }, 1, `app.0/postgres "commit" #1`, func(c plan.Cell) bool {
		return c.RunName == plan.RunOverlap
	}},
	{plan.ReasonSameState, func(t *testing.T) targets.Target { return findBuiltin(t, "save-then-send").Target }, 3, `app.0/postgres "commit"`, func(c plan.Cell) bool {
		return c.RunName == plan.RunStepwise && c.Fault.At.N == 3 && c.Fault.Do == faults.Cut
	}},
	{plan.ReasonFurtherInstance, func(t *testing.T) targets.Target { return variation(t, "app-degrades-after-a-broken-start") }, 1, `/postgres "connect" #1 unanswered`, func(c plan.Cell) bool {
		return c.Fault.At.Link.Instance == faults.App.Instance(1) && c.Fault.Do == faults.Cut
	}},
	{plan.ReasonFailedConnect, func(t *testing.T) targets.Target { return variation(t, "app-degrades-after-a-broken-start") }, 1, `app.0/postgres "connect" #1`, func(c plan.Cell) bool {
		return c.RunName == plan.RunStepwise && c.Fault.At.Moment == faults.Before && c.Fault.Do == faults.Cut
	}},
}

func withRelays(target targets.Target, n int) targets.Target {
	target.Relay.Replicas = n
	return target
}

// cells returns the cells that a sweep visits, likeliest first, and the cells that it leaves out.
func (r *run) cells(points string) (visited, left []plan.Cell) {
	seen := map[string]bool{}
	for _, rec := range r.Recorder.Recordings {
		some, _ := plan.ExchangeCells(rec, plan.Options{PointFilter: points, OmitsAlikeCells: true})
		for _, c := range some {
			seen[c.String()] = true
		}
		visited = append(visited, some...)
		all, _ := plan.ExchangeCells(rec, plan.Options{PointFilter: points, IncludeOmitted: true})
		left = append(left, slices.DeleteFunc(all, func(c plan.Cell) bool { return seen[c.String()] })...)
	}
	plan.SortByRank(visited)
	return visited, left
}

// anyCellFails reports whether any of the cells shows a violation. It stops at the first.
func anyCellFails(t *testing.T, r *run, cells []plan.Cell) bool {
	t.Helper()
	var reported []string
	for i, c := range cells {
		v, err := r.Worker(0).ExecuteCell(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if v.Judgement.Verdict == properties.Fail {
			t.Logf("%v at cell %d: %s", triage.ViolatedProperties(v.Judgement), i+1, c)
			return true
		}
		reported = append(reported, c.String()+": "+string(v.Judgement.Verdict)+" "+strings.Join(v.UnknownReasons(), "; "))
	}
	t.Log(strings.Join(reported, "\n"))
	return false
}
