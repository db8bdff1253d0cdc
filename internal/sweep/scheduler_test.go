package sweep

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestCellsAreVisitedInOrderAndGetTheirStatus(t *testing.T) {
	answers := map[string]answer{"lost": loss("o1"), "missed": notFired(), "open": unknown("so"), "broken": {err: errServer}}
	r, job := newFakeRun(t, func(c call) answer { return answers[labelsOf(c.scenario)] })
	got := visit(t, r, killCells(t, "fine", "lost", "missed", "open", "broken"))
	wantEqual(t, "statuses", got, report.Exercised, report.Violated, report.NotReached, report.Exercised, report.NotReached)
	wantEqual(t, "trials", slices.Compact(job.executed()), "fine", "lost", "missed", "open", "broken", "")
	if violations, unknownTrials := r.Findings.Counts(); violations != 1 || unknownTrials != 3 {
		t.Errorf("%d violations and %d unknown trials, want 1 and 3", violations, unknownTrials)
	}
}

func TestAPointThatAlreadyFailsIsNotVisitedForAnotherOrder(t *testing.T) {
	r, job := newFakeRun(t, inOrder(loss("o1")))
	cells := killCells(t, "commit", "commit")
	cells[1].Fault.At.N = 2
	wantEqual(t, "statuses", visit(t, r, cells), report.Violated, report.NotApplicable)
	wantEqual(t, "trials", job.executed(), "commit")
}

func TestStopAtFirstLeavesTheOtherCellsUntried(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(answer{}, loss("o1")))
	r.Options.StopAtFirst = true
	wantEqual(t, "statuses", visit(t, r, killCells(t, "a", "b", "c")), report.Exercised, report.Violated, report.NotTried)
	wantEqual(t, "not tried", r.Result().NotTried, report.LeftOut{Reason: report.ReasonStopped, Cells: 1})
}

func TestASecondFaultThatDoesNotFireIsNotApplicable(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(notFired()))
	cells := killCells(t, "a")
	cells[0].IsSecondFault = true
	wantEqual(t, "statuses", visit(t, r, cells), report.NotApplicable)
}

func TestASecondFaultThatLeaksIsNotReached(t *testing.T) {
	leak := unknown("a proxy forwarded bytes")
	leak.events = []history.Event{{Kind: history.KindFault, Fault: &history.Fault{What: history.FaultNotFired}}}
	r, _ := newFakeRun(t, inOrder(leak))
	cells := killCells(t, "a")
	cells[0].IsSecondFault = true
	wantEqual(t, "statuses", visit(t, r, cells), report.NotReached)
}

func TestEveryCellIsVisitedOnceOnSeveralJobs(t *testing.T) {
	r, job := newFakeRun(t, func(call) answer { return answer{} })
	r.Pool.Jobs = []Job{job, job, job}
	var done []int
	r.Options.Progress = func(p Progress) { done = append(done, p.Done) }
	labels := strings.Fields("a b c d e f g")
	visit(t, r, killCells(t, labels...))
	wantEqual(t, "faults", slices.Sorted(strings.FieldsSeq(strings.Join(job.executed(), " "))), labels...)
	wantEqual(t, "progress", slices.Compact(done), 0, 1, 2, 3, 4, 5, 6, 7)
}

func TestTheLastReadGetsTheFaultOfOneThatNeverCame(t *testing.T) {
	r, job := newFakeRun(t, func(c call) answer {
		if c.scenario.Faults[0].At.N == 1 {
			return loss("o1")
		}
		a := notFired()
		a.events = []history.Event{{Seq: 1, Kind: history.KindTrial, Trial: &history.Trial{Roles: []string{"relay"}}}}
		for i, what := range []string{history.WireRequest, history.WireReply} {
			a.events = append(a.events, history.Event{Seq: i + 2, Kind: history.KindWire, Wire: &history.Wire{Link: "relay.0/postgres", Conn: 1, What: what, Exchange: 1, Label: "select outbox", N: 1, Rows: 2}})
		}
		return a
	})
	cells := killCells(t, "select outbox")
	cells[0].Fault.At.N = 2
	wantEqual(t, "statuses", visit(t, r, cells), report.NotApplicable)
	if violations, _ := r.Findings.Counts(); violations != 1 {
		t.Errorf("%d violations after %q", violations, job.executed())
	}
}
