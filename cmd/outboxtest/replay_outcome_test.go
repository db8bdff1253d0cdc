package main

import (
	"path"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAReplaySaysWhatHappened(t *testing.T) {
	const note = "The relay was restarted."
	stall := func(isClaimed bool) properties.Judgement {
		return properties.Judgement{Notes: []properties.Note{{Text: note}}, Results: []properties.Result{{
			Property: properties.SurvivesSilentConnections, Claimed: isClaimed, Warning: !isClaimed, Verdict: properties.Fail,
			Violations: []properties.Violation{{Summary: "o1 waited", Order: "o1", Outcome: properties.Stalled}},
		}}}
	}
	for _, c := range []struct {
		replayed         harness.Replayed
		line, annotation string
	}{
		{harness.Replayed{Runs: 3, Failed: 1, Passed: 2, Judgement: stall(true)}, "failed 1 of 3 (stalled), passed 2 of 3", "::error file=relay.py,line=7,"},
		{harness.Replayed{Runs: 1, Passed: 1, Unclaimed: 1, Judgement: stall(false)}, "passed 1 of 1, with 1 warning: stalled on a silent connection", "::warning "},
	} {
		if got := formatVerdictCounts(c.replayed); got != c.line {
			t.Errorf("got %q, want %q", got, c.line)
		}
		saved := savedReplay{Replayed: c.replayed, HistoryFile: "h.jsonl"}
		saved.Places = map[string][]report.Place{properties.SurvivesSilentConnections: {{Lines: []report.SourceLine{{File: "relay.py", Number: 7}}}}}
		var text strings.Builder
		if saved.printEvidence(&text, "story"); !strings.HasSuffix(text.String(), note+"\n") || !strings.Contains(text.String(), "relay.py:7") {
			t.Errorf("the report lacks the line of code, or does not end with the note:\n%s", &text)
		}
		r := saved.toResult("shop.yaml", "", scenario.Scenario{}, time.Second)
		if lines := report.Annotations(r, path.Clean); len(lines) != 1 || !strings.HasPrefix(lines[0], c.annotation) || !strings.Contains(lines[0], "::stalled: o1 waited") || len(r.Notes) != 1 {
			t.Errorf("the annotations are %q and the notes are %v", lines, r.Notes)
		}
	}
}
