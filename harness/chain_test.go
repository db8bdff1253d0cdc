package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
)

// chainOf derives the cells of a target's stepwise run, with two orders, whose
// points contain the text, and keeps those that a chain can visit.
func chainOf(t *testing.T, r *run, points string) []plan.Cell {
	t.Helper()
	r.Options.Orders = 2
	if err := r.Recorder.RecordAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	if !r.Recorder.AllPassed {
		t.Fatalf("the fault-free runs are not earned: %v", r.Findings.Result("").Why)
	}
	cells, _ := plan.ExchangeCells(r.Recorder.Recordings[0], plan.Options{Points: points})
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

// walked is what became of cells, and how many trials with faults that took.
type walked struct {
	by            map[report.Status]int
	alone, chains int
}

func walkOver(t *testing.T, r *run, cells []plan.Cell) walked {
	t.Helper()
	got := walked{by: map[report.Status]int{}}
	trouble(r, func(s scenario.Scenario, _ int) bool {
		if len(s.Faults) > 0 {
			got.alone++
		} else if len(s.AllFaults()) > 0 {
			got.chains++
		}
		return false
	})
	if err := r.Visit(t.Context(), "sweep", cells); err != nil {
		t.Fatal(err)
	}
	for _, row := range r.Result().Matrix {
		for _, c := range row.Cells {
			got.by[c.Status]++
		}
	}
	return got
}

// A cell that finds nothing to strike in a chain costs the others nothing, and is no pass by that chain.
func TestAChainVisitsTheCellsThatStrike(t *testing.T) {
	r := prepared(t, borrow(t), reference(t))
	cells := chainOf(t, r, "relay.0/broker")
	cells[1].Segment.Faults[0].At.N = 7
	if got := walkOver(t, r, cells); got.chains != 1 || got.alone != 1 || got.by[report.Exercised] != len(cells) {
		t.Errorf("of %d cells: %+v, want one chain, and one cell alone", len(cells), got)
	}
}

// The cells of a broken target fail in a chain as they do alone, and the one to
// blame is named.
func TestABrokenChainNamesTheCell(t *testing.T) {
	s := borrow(t)
	r := prepared(t, s, find(t, "mark-before-publish").Target)
	cells := chainOf(t, r, `relay.0/postgres "commit"`)
	links := plan.NewChain(cells)
	r.Baselines.DeriveForChain(links, cells[0])
	v, err := r.try(t.Context(), 0, links.Scenario)
	if err != nil {
		t.Fatal(err)
	}
	if v.Judgement.Verdict == properties.Pass {
		t.Fatal("the chain passes, and a relay that marks before it publishes was killed between the two")
	}
	i, known := sweep.BlamedCell(v, links.Cells)
	if !known || cells[i].Fault.Do != "kill" {
		t.Errorf("blamed: %v, %v", i, known)
	}
}

// A segment whose fault finds nothing to strike ends the chain, and what was
// planned after it was not exercised.
func TestAChainThatMissesAFaultIsUnknown(t *testing.T) {
	s := borrow(t)
	sc := parse(t, oneOrder+`segments:
  - workload: [{place: {order: o2}}]
    faults: [{at: 'relay.0/broker "publish" #7 before', do: cut}]
  - workload: [{place: {order: o3}}]
    faults: [{at: 'relay.0/broker "publish" #1 before', do: cut}]
`)
	v := attempt(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.UnknownResult || v.Segments != 1 {
		t.Errorf("the verdict is %s after %d segments", v.Judgement.Verdict, v.Segments)
	}
	if why := v.WhyNotFired(); !strings.Contains(why, `#7 never came`) || !strings.Contains(why, "segment 1 did not drain") {
		t.Errorf("why: %s", why)
	}
}

// In a batch segment the relays start after the orders, as they do in a batch.
func TestABatchSegmentHoldsTheRelays(t *testing.T) {
	s := borrow(t)
	sc := parse(t, oneOrder+`segments:
  - pace: batch
    workload: [{place: {order: o2}}, {place: {order: o3}}]
    faults: [{at: 'relay.0/postgres "update outbox" #1 unanswered', do: kill}]
  - workload: [{place: {order: o4}}]
`)
	v := attempt(t, s, reference(t), sc, 1)[0]
	if v.Judgement.Verdict != properties.Pass || v.Segments != 3 {
		t.Fatalf("the verdict is %s after %d segments: %s", v.Judgement.Verdict, v.Segments, toldOf(v))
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
