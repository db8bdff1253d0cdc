package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const crashNote = "relay.0 crashes whenever its broker connection breaks"

// withSilentStall is a complete sweep whose only violation is a stall on a silent connection.
func withSilentStall(isClaimed bool) Result {
	const fault = `silence at relay.0/postgres "commit" #1 unanswered`
	r, cell := passed(), Cell{Moment: "unanswered", Fault: "silence", Status: Exercised, Warning: true}
	if isClaimed {
		r.Verdict, cell.Status, cell.Warning = properties.Fail, Violated, false
	}
	r.Properties = append(r.Properties, Property{
		Name: properties.SurvivesSilentConnections, Claimed: isClaimed, Warning: !isClaimed, Verdict: properties.Fail,
		Violations: []Violation{{
			Summary: "o1's event went out only after a restart", Outcome: properties.Stalled, Fault: fault, Sighting: NewSighting(fault, ""),
			Scenario: "silent.yaml", Reproduced: Reproduced{Failed: 1, Runs: 1}, Cells: 1,
			Story: &story.Story{Cause: &story.Cause{Name: "no-timeout", What: "A call has no deadline.", Mend: "Give each call a deadline."}},
		}},
	})
	r.PlanDigest, r.Explored, r.Matrix = "d1", nil, []Row{{Run: "stepwise", Exchange: `relay.0/postgres "commit" #1`, Cells: []Cell{cell}}}
	r.Count()
	return r
}

// inEveryFormat returns the reports of a result by the name of their format.
func inEveryFormat(t *testing.T, r Result) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for name, write := range map[string]func(io.Writer, Result) error{
		"text": func(w io.Writer, r Result) error { return Write(w, r, false) }, "markdown": WriteMarkdown, "html": WriteHTML, "junit": WriteJUnit,
	} {
		var b bytes.Buffer
		if err := write(&b, r); err != nil {
			t.Fatal(err)
		}
		texts[name] = b.String()
	}
	return texts
}

func TestTheFirstLineSaysWhatHappened(t *testing.T) {
	late := []properties.Note{{Text: "An event came 30 s late.", Outcome: properties.Late}}
	for _, c := range []struct {
		want   string
		r      Result
		change func(*Result)
	}{
		{"pass, 412 of", passed(), func(r *Result) { r.Notes = []properties.Note{{Text: crashNote}} }},
		{"pass, with a late delivery; 412 of", passed(), func(r *Result) { r.Notes = late }},
		{"pass, with 1 warning: stalled on a silent connection; 1 of", withSilentStall(false), func(*Result) {}},
		{"pass, with a late delivery and 1 warning: stalled on a silent connection; 1 of", withSilentStall(false), func(r *Result) { r.Notes = late }},
		{"fail (stalled), 1 of", withSilentStall(true), func(*Result) {}},
		{"fail, 1 of", failed(), func(*Result) {}},
		{"fail (late), 1 of", failed(), func(r *Result) { r.Properties[0].Violations[0].Outcome, r.Notes = properties.Late, late }},
		{"fail (lost, stuck), 1 of", failed(), func(r *Result) { // the loss was seen and not replayed
			r.Properties[0].Violations[0].Outcome, r.Properties[0].Seen = properties.Stuck, []Seen{{Sighting: Sighting{Outcome: properties.Lost}}}
		}},
	} {
		c.change(&c.r)
		want, texts := c.r.Target+": "+c.want, inEveryFormat(t, c.r)
		if line, _, _ := strings.Cut(texts["text"], "\n"); !strings.HasPrefix(line, want) || line != Headline(c.r) {
			t.Errorf("the first line is %q and the headline is %q, want %q", line, Headline(c.r), want)
		}
		verdict := c.want[:strings.LastIndexAny(c.want, ",;")]
		if !strings.HasPrefix(texts["markdown"], "### outboxtest: "+verdict+"\n") || !strings.Contains(texts["html"], ": "+verdict+" · outboxtest</title>") {
			t.Errorf("the summary or the page does not begin with %q", verdict)
		}
	}
}

func TestAWarningIsNoFailure(t *testing.T) {
	for _, isClaimed := range []bool{false, true} {
		r := withSilentStall(isClaimed)
		texts := inEveryFormat(t, r)
		texts["annotations"] = strings.Join(Annotations(r, func(string) string { return "outbox.yaml" }), "\n")
		for format, text := range texts {
			if !strings.Contains(text, "Give each call a deadline.") || !strings.Contains(text, "stalled: o1") {
				t.Errorf("claimed %t: the %s lacks the fix or the outcome:\n%s", isClaimed, format, text)
			}
			if strings.Contains(text, "This is only a warning.") == isClaimed {
				t.Errorf("claimed %t: the %s is wrong about how to claim the property:\n%s", isClaimed, format, text)
			}
		}
		var coverage bytes.Buffer
		if err := WriteCoverage(&coverage, r); err != nil {
			t.Fatal(err)
		}
		texts["coverage"] = coverage.String()
		for format, sign := range map[string]struct{ warning, failure string }{
			"text":        {"connections   warning", "connections   fail"},
			"markdown":    {": **warning**", ": **fail**"},
			"html":        {`<b class="unknown">warning</b>`, `<b class="fail">`},
			"junit":       {`<skipped message="warning: stalled: `, "<failure"},
			"annotations": {"::warning file=outbox.yaml,line=1,", "::error "},
			"coverage":    {"#1   w\n", "#1   !\n"},
		} {
			if text := texts[format]; strings.Contains(text, sign.warning) == isClaimed || strings.Contains(text, sign.failure) != isClaimed {
				t.Errorf("claimed %t: want one of %q in the %s:\n%s", isClaimed, sign, format, text)
			}
		}
		if row := newHTMLMatrix(r, htmlPageViolations(r)).Rows[0]; row[len(row)-1] != 1 {
			t.Errorf("claimed %t: the cell links to violation %d", isClaimed, row[len(row)-1])
		}
	}
}

func TestAnUnclaimedViolationThatIsNoWarningGetsNoAnnotation(t *testing.T) {
	r := withSilentStall(false)
	r.Properties[len(r.Properties)-1].Warning = false
	if lines := Annotations(r, func(string) string { return "" }); len(lines) > 0 || strings.Contains(Headline(r), "warning") {
		t.Errorf("%s\n%q", Headline(r), lines)
	}
}

func TestNotesEndTheReportOnce(t *testing.T) {
	r := withSilentStall(false)
	for format, text := range inEveryFormat(t, r) {
		if strings.Contains(text, "breaks no rule") {
			t.Errorf("the %s has a section without notes", format)
		}
	}
	r.Notes = []properties.Note{{Text: crashNote}, {Text: crashNote}}
	texts := inEveryFormat(t, r)
	for _, format := range []string{"text", "markdown", "html"} {
		if text := texts[format]; strings.Count(text, crashNote) != 1 || strings.Index(text, crashNote) < strings.Index(text, "silent.yaml") {
			t.Errorf("the %s does not end with the note, once:\n%s", format, text)
		}
	}
	all := read(t, texts["junit"])
	if last := all.Suites[len(all.Suites)-1]; last.Tests != 1 || last.Skipped != 1 || last.Cases[0].Name != crashNote {
		t.Errorf("the last suite is %+v", last)
	}
	var b bytes.Buffer
	if err := Write(&b, r, false, "cell by cell: coverage.txt"); err != nil {
		t.Fatal(err)
	}
	golden(t, "warning", b.String())
}

func TestATextListsOnlyTheFirstNotes(t *testing.T) {
	var notes []properties.Note
	for i := range maxListedNotes + 2 {
		notes = append(notes, properties.Note{Text: fmt.Sprint("note ", i)})
	}
	if lines := NoteLines(notes); !strings.Contains(lines[len(lines)-1], "and 2 more") || !slices.Contains(NoteLines(notes[:maxListedNotes]), "  note 9") {
		t.Errorf("%q", lines)
	}
}

func historyWithAFault() []properties.Event {
	return []properties.Event{{Kind: properties.KindFault, Fault: &properties.Fault{What: history.FaultFired}}}
}

func TestNoPropertyPassesWithoutAFault(t *testing.T) {
	j := properties.Judgement{Results: []properties.Result{{Property: properties.NoLostEvent, Claimed: true, Verdict: properties.Pass}}}
	for _, hadFault := range []bool{true, false} {
		r, h := passed(), historyWithAFault()
		if !hadFault {
			r.Explored, h = nil, nil
		}
		r.Count() // there is no matrix, so only the random scenarios had faults
		texts := inEveryFormat(t, r)
		texts["check"] = strings.Join(JudgementLines(j, h, true), "\n")
		for format, pass := range map[string]string{"text": "  pass", "markdown": "`: pass", "html": ">pass</b>", "check": "  pass"} {
			if text := texts[format]; strings.Contains(text, pass) != hadFault || strings.Contains(text, "not tested with faults") == hadFault {
				t.Errorf("fault injected %t: the %s says:\n%s", hadFault, format, text)
			}
		}
		if r.NoFaultInjected == hadFault || r.Properties[0].Verdict != properties.Pass {
			t.Errorf("fault injected %t: the result is %+v", hadFault, r)
		}
	}
}

// throughFile returns a result as merge reads it from a shard's file.
func throughFile(r Result) (Result, error) {
	text, err := json.Marshal(r)
	if err != nil {
		return r, err
	}
	return Read(bytes.NewReader(text))
}

func TestMergeKeepsOutcomesWarningsAndNotes(t *testing.T) {
	var parts []Result
	for i, outcome := range []properties.Delivery{properties.Stuck, properties.Lost} {
		part := withSilentStall(false)
		if i == 0 { // this shard ran the same cell, and saw no stall
			part.Properties[3] = Property{Name: properties.SurvivesSilentConnections, Verdict: properties.Pass}
			part.Matrix[0].Cells[0].Warning = false
		}
		part.Verdict, part.Shard = properties.Fail, &Shard{Index: i + 1, Of: 2}
		part.Properties[0].Verdict, part.Properties[0].Violations = properties.Fail, []Violation{{Fault: "kill", Outcome: outcome}}
		part.Notes = []properties.Note{{Text: crashNote}, {Text: string(outcome)}}
		part, err := throughFile(part)
		if err != nil {
			t.Fatal(err)
		}
		parts = append(parts, part)
	}
	r, err := Merge(parts, []string{"one", "two"})
	if err != nil {
		t.Fatal(err)
	}
	if want := "polling: fail (lost, stuck), with 1 warning: stalled on a silent connection; "; !strings.HasPrefix(Headline(r), want) {
		t.Errorf("got %q, want %q", Headline(r), want)
	}
	if len(r.Outcomes) != 2 || len(r.Notes) != 3 || !r.Matrix[0].Cells[0].Warning || r.NoFaultInjected {
		t.Errorf("the joined result is %+v", r)
	}
}

func TestAClaimedPropertyCannotBeAWarning(t *testing.T) {
	r := withSilentStall(true)
	if _, err := throughFile(r); err != nil {
		t.Fatal(err)
	}
	r.Properties[3].Warning = true
	if _, err := throughFile(r); err == nil || !strings.Contains(err.Error(), "has a warning") {
		t.Errorf("got %v", err)
	}
}

func TestAKnownFailureAtAPublishCoversEveryKindOfMessage(t *testing.T) {
	listed := NewSighting(`cut at relay.0/broker "publish" #3 before`, "")
	for label, want := range map[string]bool{"publish other": true, "ack": false} {
		if got := NewSighting(`cut at relay.0/broker "`+label+`" #1 before`, ""); (got == listed) != want {
			t.Errorf("%q is compared with %q: want a match to be %v", got.Fault, listed.Fault, want)
		}
	}
}
