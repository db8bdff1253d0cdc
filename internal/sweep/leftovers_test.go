package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func outcomeWith(fault faults.Kind, outboxRows int, eventIDs ...string) trial.Outcome {
	log, commits := history.Ledger{Name: history.LedgerLog, Final: true}, history.Ledger{Name: history.LedgerCommits, Final: true}
	for _, id := range eventIDs {
		log.Log = append(log.Log, history.Message{Order: "o1", EventID: id})
	}
	for range outboxRows {
		commits.Commits = append(commits.Commits, history.Commit{Rows: []history.Changed{{Kind: history.ChangeInsert, Table: "outbox", Orders: []string{"o1"}}}})
	}
	return trial.Outcome{IsFromStandingSystem: true, History: []history.Event{
		{Kind: history.KindTrial, Trial: &history.Trial{Outbox: []string{"outbox"}}},
		{Kind: history.KindFault, Fault: &history.Fault{What: history.FaultFired, Do: string(fault)}},
		{Kind: history.KindLedger, Ledger: &log}, {Kind: history.KindLedger, Ledger: &commits},
	}}
}

func TestAnEarlierEventWithoutARowIsALeftover(t *testing.T) {
	cut, kill, booted := outcomeWith(faults.Cut, 1, "a"), outcomeWith(faults.Kill, 1, "a"), outcomeWith(faults.Kill, 0, "a")
	booted.IsFromStandingSystem = false
	for name, c := range map[string]struct {
		first, second trial.Outcome
		want          bool
	}{
		"it has no row":                {cut, outcomeWith(faults.Kill, 0, "a"), true},
		"it comes beside the new one":  {cut, outcomeWith(faults.Kill, 1, "a", "b"), true},
		"the request gives the id":     {cut, outcomeWith(faults.Kill, 1, "a"), false},
		"each row has two events":      {outcomeWith(faults.Cut, 1, "a", "b"), outcomeWith(faults.Kill, 1, "a", "b"), false},
		"a new event has no row":       {cut, outcomeWith(faults.Kill, 0, "b"), false},
		"no process outlived an error": {kill, outcomeWith(faults.Kill, 0, "a"), false},
		"a boot lies between":          {cut, booted, false},
	} {
		var l leftovers
		if l.observe(0, c.first) || l.observe(1, c.second) || l.observe(0, c.second) != c.want {
			t.Errorf("%s: want %v, and only for the second trial of the same job", name, c.want)
		}
	}
}

func TestAnotherRoutesEventIsALeftoverByItsNumber(t *testing.T) {
	for rows, want := range []bool{true, false} {
		var l leftovers
		usual, ofOther := outcomeWith(faults.Kill, 1, "a"), outcomeWith(faults.Cut, 1, "b")
		usual.History[1].Fault.What, ofOther.History[0].Trial.Route = history.FaultNotFired, "POST /other"
		if l.observe(0, usual) || l.observe(0, ofOther) || l.observe(0, outcomeWith(faults.Kill, rows, "c")) != want {
			t.Errorf("with %d rows: want %v, and only for the last trial", rows, want)
		}
	}
}

func TestARowWithoutItsUsualMarkMayBeUnsent(t *testing.T) {
	trialWith := func(what string, isMarked bool) trial.Outcome {
		out := outcomeWith(faults.Cut, 1, "a")
		out.History[1].Fault.What, out.History[1].Fault.On = what, "app.0/postgres"
		if isMarked {
			out.History[3].Ledger.Commits[0].Others = []history.Changed{{Kind: history.ChangeDelete, Table: "outbox"}}
		}
		return out
	}
	for _, c := range []struct{ usuallyMarks, marks, want bool }{{true, false, true}, {true, true, false}, {false, false, false}} {
		var l leftovers
		l.observe(0, trialWith(history.FaultNotFired, c.usuallyMarks))
		if got := l.hasUnsentRow(trialWith(history.FaultFired, c.marks).History); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
