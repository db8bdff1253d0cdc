package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// withoutRuns is a run that has tried all cells that it knows, and has ended before two recordings.
func withoutRuns(reason string) Result {
	r := passedWith("cut")
	r.Verdict, r.RunsNotRecorded, r.WhyNotRecorded = properties.UnknownResult, []string{"crossed", "rivals"}, reason
	return r
}

func TestRunsThatWereNotRecorded(t *testing.T) {
	for _, reason := range []string{ReasonBudget, ReasonStopped, ReasonInterrupted, ""} {
		r := withoutRuns(reason)
		if r.Complete() != (reason == ReasonStopped) || EndedByBudget(r) != (reason == ReasonBudget) {
			t.Errorf("%q: complete %t, ended by the budget %t", reason, r.Complete(), EndedByBudget(r))
		}
		if strings.Contains(Headline(r), "because the budget ran out") != (reason == ReasonBudget) {
			t.Errorf("%q: the headline is %q", reason, Headline(r))
		}
		for format, text := range allFormats(t, r) {
			// The summary of a job has only what makes the verdict unknown.
			if want := appendReason("not recorded: 2 fault-free runs (crossed, rivals)", reason); !strings.Contains(text, want) && (format != "Markdown" || reason != ReasonStopped) {
				t.Errorf("%s lacks %q:\n%s", format, want, text)
			}
		}
	}
	if got := PartialOKLine(withoutRuns(ReasonBudget)); !strings.HasSuffix(got, "what the budget left untried: 2 fault-free runs") {
		t.Errorf("--partial-ok says %q", got)
	}
}

func TestKnownFailuresDoNotExcuseUnrecordedRuns(t *testing.T) {
	for _, reason := range []string{ReasonBudget, ReasonStopped} {
		r := withoutRuns(reason)
		r.Verdict, r.Properties[0].Verdict, r.Properties[0].Seen = properties.Fail, properties.Fail, []Seen{{Known: "ticket 7"}}
		if rest := WithoutKnownFailures(r); rest.Verdict != properties.UnknownResult || EndedByBudget(rest) != (reason == ReasonBudget) {
			t.Errorf("%s: %s, ended by the budget %t", reason, rest.Verdict, EndedByBudget(rest))
		}
		if r.RunsNotRecorded = nil; WithoutKnownFailures(r).Verdict != properties.Pass {
			t.Errorf("%s: the known failure does not pass although all runs were recorded", reason)
		}
	}
}

func TestAPassWithUnrecordedRunsIsRefused(t *testing.T) {
	r := withoutRuns(ReasonStopped)
	if err := r.validate(); err != nil {
		t.Error(err)
	}
	if r.Verdict = properties.Pass; r.validate() == nil {
		t.Error("a pass without all recordings is read")
	}
}

// The second shard lists no cell. What the merge makes of that shard's cell depends on whether it recorded the cell's run.
func TestACellOfAnUnrecordedRunIsUntried(t *testing.T) {
	for _, c := range []struct {
		run, reason string
		want        Cell
	}{
		{"batch", ReasonBudget, Cell{Status: NotTried, Reason: ReasonBudget}},
		{"batch", ReasonInterrupted, Cell{Status: NotTried, Reason: ReasonInterrupted}},
		{"batch", "", Cell{Status: NotTried, Reason: ReasonShard}},
		{"crossed", ReasonBudget, Cell{Status: NotApplicable, Reason: ReasonSchedule}},
	} {
		parts := shards()
		parts[1].Matrix, parts[1].RunsNotRecorded, parts[1].WhyNotRecorded = nil, []string{c.run}, c.reason
		r, err := Merge(parts, []string{"a", "b"})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Matrix[0].Cells[2]; got.Status != c.want.Status || got.Reason != c.want.Reason {
			t.Errorf("%+v: the cell is %+v", c, got)
		}
		if r.Verdict != properties.UnknownResult || !slices.Equal(r.RunsNotRecorded, []string{c.run}) || EndedByBudget(r) != (c.reason == ReasonBudget) {
			t.Errorf("%+v: %s, not recorded %q, ended by the budget %t", c, r.Verdict, r.RunsNotRecorded, EndedByBudget(r))
		}
	}
}

func TestTheBudgetOfOneShardDoesNotExcuseAnother(t *testing.T) {
	for _, reasons := range [][2]string{{ReasonBudget, ReasonBudget}, {ReasonBudget, ""}, {ReasonInterrupted, ReasonBudget}} {
		parts := shards()
		for i, reason := range reasons {
			parts[i].RunsNotRecorded, parts[i].WhyNotRecorded = []string{"crossed"}, reason
		}
		if r, err := Merge(parts, []string{"a", "b"}); err != nil || len(r.RunsNotRecorded) != 1 || EndedByBudget(r) != (reasons[0] == reasons[1]) {
			t.Errorf("%q: not recorded %q, ended by the budget %t: %v", reasons, r.RunsNotRecorded, EndedByBudget(r), err)
		}
	}
}
