package sweep

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func cellAt(t *testing.T, run, point string, f faults.Fault, first ...faults.Fault) plan.Cell {
	t.Helper()
	p, err := faults.ParsePoint(point)
	if err != nil {
		t.Fatal(err)
	}
	f.At = &p
	return plan.Cell{RunName: run, Fault: f, Scenario: scenario.Scenario{Faults: append(first, f)}}
}

func TestCoverageKeepsTheOrderOfTheRecordedRun(t *testing.T) {
	c := newCoverage()
	recorded := []properties.Event{
		{Trial: &properties.Trial{Roles: []string{"relay"}}},
		{Wire: &properties.Wire{Link: "relay.1/postgres", Conn: 1, Exchange: 1, Label: "begin", N: 1}},
		{Wire: &properties.Wire{Link: "relay.0/broker", Conn: 2, Exchange: 1, Label: "publish", N: 1}},
		{},
	}
	c.addExchangeRows(plan.Recording{Run: plan.Run{Name: "batch"}, History: recorded})
	cut := faults.Fault{Do: faults.Cut}
	linger := faults.Fault{Do: faults.Kill, Then: faults.Then{Restart: faults.BackendsLinger}}
	publish := cellAt(t, "batch", `relay.0/broker "publish" #1 after`, cut)
	kill := cellAt(t, "batch", `relay.0/broker "publish" #1 after`, linger)
	begin := cellAt(t, "batch", `relay.*/postgres "begin" #1 before`, cut)
	second := cellAt(t, "batch, after "+publish.Fault.String(), `relay.0/broker "publish" #2 before`, cut, publish.Fault)
	for _, cell := range []plan.Cell{second, publish, kill, begin, publish} {
		c.addPlannedCells(cell)
	}
	left := cellAt(t, "batch", `relay.0/broker "publish" #1 before`, cut)
	c.addOmittedCells(plan.OmittedCell{Run: left.RunName, Fault: left.Fault, Reason: plan.ReasonNextRequest})
	c.setCellStatus(publish, report.Exercised, "")
	c.setCellStatus(second, report.NotReached, strings.Repeat("ä", 1000))

	got := c.matrixRows(report.ReasonStopped)
	if long := got[2].Cells[0].Reason; len(long) > 510 || !strings.HasPrefix(long, "ää") {
		t.Errorf("the reason has %d bytes: a matrix stays small", len(long))
	}
	got[2].Cells[0].Reason = ""
	want := []report.Row{
		{Run: "batch", Exchange: `relay.*/postgres "begin" #1`, Cells: []report.Cell{
			{Moment: "before", Fault: "cut", Status: report.NotTried, Reason: report.ReasonStopped},
		}},
		{Run: "batch", Exchange: `relay.0/broker "publish" #1`, Cells: []report.Cell{
			{Moment: "before", Fault: "cut", Status: report.NotApplicable, Reason: plan.ReasonNextRequest},
			{Moment: "after", Fault: "cut", Status: report.Exercised},
			{Moment: "after", Fault: "kill, restart while backends linger", Status: report.NotTried, Reason: report.ReasonStopped},
		}},
		{Run: "batch", After: publish.Fault.String(), Exchange: `relay.0/broker "publish" #2`, Cells: []report.Cell{
			{Moment: "before", Fault: "cut", Status: report.NotReached},
		}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if text := got[1].Text(got[1].Cells[2]); text != kill.Fault.String() {
		t.Errorf("a cell reads %q, its fault %q", text, kill.Fault)
	}
}

// Random scenarios avoid only the cells that every run visits. The cells that had no turn or were not reached
// differ from run to run.
func TestVisitedIsWhatEveryRunVisits(t *testing.T) {
	c := newCoverage()
	cut := faults.Fault{Do: faults.Cut}
	want := []string{}
	for i, of := range []struct {
		status  report.Status
		reason  string
		visited bool
	}{
		{report.Exercised, "", true},
		{report.Violated, "", true},
		{report.NotApplicable, plan.ReasonAlreadyFailed, true},
		{report.NotTried, report.ReasonShard, true},
		{report.NotTried, report.ReasonBudget, false},
		{report.NotTried, "", false},
		{report.NotReached, "its time did not come", false},
	} {
		cell := cellAt(t, "batch", fmt.Sprintf(`relay.0/broker "publish" #%d after`, i+1), cut)
		c.addPlannedCells(cell)
		c.setCellStatus(cell, of.status, of.reason)
		if of.visited {
			want = append(want, cell.Fault.String())
		}
	}
	left := cellAt(t, "batch", `relay.0/broker "publish" #1 before`, cut)
	c.addOmittedCells(plan.OmittedCell{Run: left.RunName, Fault: left.Fault, Reason: plan.ReasonNextRequest})
	second := cellAt(t, "batch, after "+left.Fault.String(), `relay.0/broker "ack" #1 before`, cut, left.Fault)
	c.addPlannedCells(second)
	c.setCellStatus(second, report.Exercised, "")
	got := []string{}
	for _, f := range c.testedFaults() {
		got = append(got, f.String())
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestThePlanIsOfTheTargetAndTheOptions(t *testing.T) {
	digest := func(vary func(*targets.Target, *Options)) string {
		target, o := targets.Target{}, Options{Orders: 3}
		vary(&target, &o)
		text, err := planDigest(target, o)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	plain := digest(func(*targets.Target, *Options) {})
	if plain != digest(func(_ *targets.Target, o *Options) {
		o.Seed, o.TrialsPerBoot = 9, 7
		o.Faults = []faults.Kind{faults.Cut, faults.HangUp, faults.Hold, faults.Kill, faults.KillChild, faults.Lag, faults.Pause, faults.Refuse, faults.Silence, faults.Stop}
	}) {
		t.Error("the plan follows what does not decide the cells")
	}
	for what, vary := range map[string]func(*targets.Target, *Options){
		"orders":   func(_ *targets.Target, o *Options) { o.Orders = 1 },
		"faults":   func(_ *targets.Target, o *Options) { o.Faults = []faults.Kind{faults.Cut} },
		"points":   func(_ *targets.Target, o *Options) { o.PointFilter = "relay" },
		"depth":    func(_ *targets.Target, o *Options) { o.Depth = 2 },
		"manifest": func(t *targets.Target, _ *Options) { t.Relay.Replicas = 5 },
		"schema":   func(t *targets.Target, _ *Options) { t.SchemaSQL = []string{"SELECT 1"} },
	} {
		if plain == digest(vary) {
			t.Errorf("the plan does not follow the %s", what)
		}
	}
}

func TestStatusOfATrial(t *testing.T) {
	fired := []properties.Event{{Fault: &properties.Fault{What: "fired"}}}
	one := scenario.Scenario{Faults: make([]faults.Fault, 1)}
	for _, c := range []struct {
		history []properties.Event
		verdict properties.Verdict
		want    report.Status
		reason  string
	}{
		{fired, properties.Pass, report.Exercised, ""},
		{fired, properties.Fail, report.Violated, ""},
		{fired, properties.UnknownResult, report.Exercised, "so"},
		{nil, properties.Pass, report.NotReached, ""},
		{nil, properties.Fail, report.NotReached, ""},
	} {
		v := triage.Trial{Scenario: one, Outcome: trial.Outcome{History: c.history}, Judgement: properties.Judgement{Verdict: c.verdict, Why: []string{"so"}}}
		if got, reason := cellStatusOf(v); got != c.want || reason != c.reason {
			t.Errorf("fired %t, %s: %s %q", v.AllFaultsFired(), c.verdict, got, reason)
		}
	}
}
