package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// chainableCells records a stepwise run of two orders, and returns the chainable cells whose points contain the text.
func chainableCells(t *testing.T, r *run, points string) []plan.Cell {
	t.Helper()
	r.Options.Orders = 2
	if err := r.Recorder.RecordAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !r.Recorder.AllPassed {
		t.Fatalf("the fault-free runs do not pass: %v", r.Findings.Result("").Why)
	}
	cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{PointFilter: points})
	var chain []plan.Cell
	for _, c := range cells {
		if c.Segment != nil {
			chain = append(chain, c)
		}
	}
	if len(chain) < 2 {
		t.Fatalf("of %d cells %d can be chained", len(cells), len(chain))
	}
	return chain
}

// visitCounts counts the cells by status, and the single and chained trials that had faults.
type visitCounts struct {
	by            map[report.Status]int
	alone, chains int
}

func visitCells(t *testing.T, r *run, cells []plan.Cell) visitCounts {
	t.Helper()
	got := visitCounts{by: map[report.Status]int{}}
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
		if len(s.Faults) > 0 {
			got.alone++
		} else if len(s.AllFaults()) > 0 {
			got.chains++
		}
		return false
	})
	if err := r.RunCells(t.Context(), "sweep", cells); err != nil {
		t.Fatal(err)
	}
	for _, row := range r.Result().Matrix {
		for _, c := range row.Cells {
			got.by[c.Status]++
		}
	}
	return got
}

// A broken target also fails in a chain, and the sweep names the cell that caused the failure.
func TestABrokenChainNamesTheCell(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, findBuiltin(t, "mark-before-publish").Target)
	cells := chainableCells(t, r, `relay.0/postgres "commit"`)
	links := plan.NewChain(cells)
	r.Baselines.DeriveForChain(links, cells[0])
	v, err := r.try(t.Context(), 0, links.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if v.Judgement.Verdict == properties.Pass {
		t.Fatal("the chain passes, although a relay that marks before it publishes was killed between the two")
	}
	i, known := sweep.BlamedCell(v, links.CellIndexBySegment)
	if !known || cells[i].Fault.Do != "kill" {
		t.Errorf("blamed: %v, %v", i, known)
	}
}

// The last cell fails. The kill before it may be the cause and runs again, but the first cell is done.
func TestABrokenChainKeepsTheCellsThatHadPassed(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "mark-before-publish").Target)
	r.Options.Replays = 1
	all := chainableCells(t, r, "")
	var cells []plan.Cell
	for _, name := range []string{`kill at app.0/postgres "rollback"`, `kill at consumer.0/postgres "commit"`, `kill at relay.0/postgres "commit" of "update outbox" #2 unanswered`} {
		i := slices.IndexFunc(all, func(c plan.Cell) bool { return strings.Contains(c.String(), name) })
		if i < 0 {
			t.Fatalf("none of %v is %s", all, name)
		}
		cells = append(cells, all[i])
	}
	if err := r.Pool.Jobs[0].EndSystem(); err != nil { // a chain that fails in a standing system is repeated on a boot
		t.Fatal(err)
	}
	runs := make([]int, 2)
	injectServerErrors(r, func(s scenario.Scenario, _ int) bool {
		for i := range runs {
			runs[i] += strings.Count(faults.FormatFaults(s.AllFaults()), cells[i].Fault.At.Link.String())
		}
		return false
	})
	got := visitCells(t, r, cells)
	if got.by[report.Exercised] != 2 || got.by[report.Violated] != 1 || !slices.Equal(runs, []int{1, 2}) {
		t.Errorf("the cells are %v, and the harmless ones ran %v times", got.by, runs)
	}
}

// A segment whose fault does not fire ends the chain. The later segments do not count as exercised.
func TestAChainThatMissesAFaultIsUnknown(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #7 before', do: cut}]
  - workload: [{place: {order: o3}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`)
	v := runTrials(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.UnknownResult || v.DrainedSegmentCount != 1 {
		t.Errorf("the verdict is %s after %d segments", v.Judgement.Verdict, v.DrainedSegmentCount)
	}
	if why := v.WhyNotFired(); !strings.Contains(why, `#7 never came`) || !strings.Contains(why, "segment 1 ended, but") {
		t.Errorf("why: %s", why)
	}
}

// In a batch segment the relays start after the orders, as they do in a batch run.
func TestABatchSegmentHoldsTheRelays(t *testing.T) {
	s := borrowSession(t)
	sc := parseScenario(t, oneOrder+`segments:
  - pace: batch
    workload: [{place: {order: o2}}, {place: {order: o3}}]
    faults: [{at: 'relay.0/postgres "update outbox" #1 unanswered', do: kill}]
  - workload: [{place: {order: o4}}]
`)
	v := runTrials(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass || v.DrainedSegmentCount != 3 {
		t.Fatalf("the verdict is %s after %d segments: %s", v.Judgement.Verdict, v.DrainedSegmentCount, judgementText(v))
	}
	answered, segment, claims := 0, 0, 0
	for _, e := range v.History {
		switch {
		case e.Kind == properties.KindSegment:
			segment = e.Segment
		case e.Answer != nil && segment == 1:
			answered++
		case e.Wire != nil && segment == 1 && e.Wire.Label == "select outbox" && e.Wire.What == properties.WireReply:
			if claims++; claims == 1 && (answered != 2 || e.Wire.Rows != 2) {
				t.Errorf("the first claim came after %d answers and found %d rows, want both orders", answered, e.Wire.Rows)
			}
		}
	}
	if claims == 0 {
		t.Error("no claim was seen")
	}
	again, err := scenario.Format(sc)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(again), "segments:") {
		t.Errorf("the file lost its segments:\n%s", again)
	}
}
