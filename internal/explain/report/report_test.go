package report

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
	"github.com/outboxtest/outboxtest/properties"
)

func TestWrite(t *testing.T) {
	for name, r := range map[string]Result{"pass": passed(), "fail": failed(), "unknown": unknown()} {
		t.Run(name, func(t *testing.T) {
			var b bytes.Buffer
			if err := Write(&b, r, false); err != nil {
				t.Fatal(err)
			}
			golden(t, name, b.String())
			checkWidth(t, b.String())
			if strings.ContainsRune(b.String(), '\x1b') {
				t.Error("there is colour, or what a target said reached the terminal as it was")
			}
		})
	}
}

func TestColourOnlyWhenAsked(t *testing.T) {
	var b bytes.Buffer
	if err := Write(&b, failed(), true); err != nil {
		t.Fatal(err)
	}
	golden(t, "fail-in-colour", b.String())
}

func TestAPassIsNotCalledProven(t *testing.T) {
	var b bytes.Buffer
	if err := Write(&b, passed(), false); err != nil {
		t.Fatal(err)
	}
	text := strings.ToLower(b.String())
	if strings.Contains(text, "proven") || !strings.Contains(text, "no proof") {
		t.Errorf("a pass reads as a proof:\n%s", text)
	}
}

// Where an order has several events, a loss of one of them does not show.
func TestAPassTellsOfSeveralEvents(t *testing.T) {
	for events, want := range map[int]bool{0: false, 2: true} {
		r := passed()
		r.Events = events
		var b strings.Builder
		if err := Write(&b, r, false); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(b.String(), "up to 2 events") && strings.Contains(b.String(), "event.when"); got != want {
			t.Errorf("%d events for an order: told %v, want %v\n%s", events, got, want, b.String())
		}
	}
}

func TestHeadline(t *testing.T) {
	outOfBudget := Result{Target: "polling", Verdict: properties.UnknownResult, Points: Points{Total: 600, Exercised: 100}, Trials: 100, Seconds: 60,
		NotTried: []LeftOut{{Reason: ReasonBudget, Cells: 500}}}
	if want := []string{"not tried: 500 cells: the budget was spent; at this rate they need 5 more minutes"}; !slices.Equal(UnknownReasons(outOfBudget), want) {
		t.Errorf("got %q, want %q", UnknownReasons(outOfBudget), want)
	}
	explored := passed()
	explored.Points = Points{}
	narrowed := passed()
	narrowed.Only = "relay.0/broker"
	for _, c := range []struct {
		result Result
		want   string
	}{
		{passed(), "polling: pass, 412 of 412 cells exercised, 440 trials in 31.2 s"},
		{narrowed, `polling: pass, 412 of 412 cells exercised, all at points with relay.0/broker, 440 trials in 31.2 s`},
		{failed(), "save-then-send: fail, 1 of 1 cell exercised, 1 trial in 3.2 s"},
		{unknown(), "my-outbox.yaml: unknown, 30 of 42 cells exercised, 30 trials in 60.0 s"},
		{outOfBudget, "polling: unknown because the budget ran out, 100 of 600 cells exercised, 100 trials in 60.0 s"},
		{explored, "polling: pass, no cells swept, 440 trials in 31.2 s"},
	} {
		if got := Headline(c.result); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestPace(t *testing.T) {
	for rate, want := range map[float64]string{14.12: "14.1 trials/s", 1: "1.0 trials/s", 0.999: "60 trials/min", 0.0467: "2.8 trials/min", 0.0005: "0.03 trials/min"} {
		if got := FormatTrialRate(rate); got != want {
			t.Errorf("%v a second is told as %q, want %q", rate, got, want)
		}
	}
}

func TestWriteJudgement(t *testing.T) {
	j := properties.Judgement{
		Verdict: properties.Fail,
		Results: []properties.Result{
			{Property: "no-lost-event", Claimed: true, Verdict: properties.Fail,
				Violations: []properties.Violation{{Summary: "o1 was lost", Evidence: []string{"+1ms this", "ledgers: that"}}}},
			{Property: "applied-once", Claimed: true, Verdict: properties.UnknownResult, Why: []string{"the consumer had no grace"}},
			{Property: "writes-survive-broker-outage", Verdict: properties.Pass},
		},
		Why:   []string{"kill at clock 5ms did not fire"},
		Blame: "the broker: it acknowledged the event of o2 and does not hold it",
	}
	lines := append(JudgementLines(j, historyWithAFault(), false), UnknownReplayLines(3, 5, []string{
		"applied-once: kitchen has not applied the event of o1, but the consumer did not have its grace (and 8 more like this, of other orders or trials)",
		"and 12 more",
	})...)
	golden(t, "judgement", strings.Join(lines, "\n")+"\n")
}

func TestAFailingWriterIsTold(t *testing.T) {
	for name, write := range map[string]func() error{
		"report": func() error { return Write(full{}, passed(), false) },
		"demo":   func() error { return WriteDemo(full{}, Demo{Targets: []Result{passed()}}, false) },
	} {
		if err := write(); !errors.Is(err, errFull) {
			t.Errorf("%s: got %v, want the writer's error", name, err)
		}
	}
}

var errFull = errors.New("the disk is full")

type full struct{}

func (full) Write([]byte) (int, error) { return 0, errFull }

func TestFold(t *testing.T) {
	long := strings.Repeat("x", maxLineWidth+20)
	for _, c := range []struct {
		name, text string
		want       []string
	}{
		{"nothing", "", []string{"  "}},
		{"a word too long", "see " + long + " there", []string{"  see", "    " + long, "    there"}},
		{"what a terminal obeys", "a\x1b[2Jb\nc\u202ed", []string{"  a\uFFFD[2Jb c\uFFFDd"}},
	} {
		if got := Wrap("  ", c.text); strings.Join(got, "\n") != strings.Join(c.want, "\n") {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func FuzzFold(f *testing.F) {
	f.Add("a few words of a target", 2)
	f.Add(strings.Repeat("wörter ", 40), 0)
	f.Fuzz(func(t *testing.T, text string, indent int) {
		indent = min(max(indent, 0), 20)
		lines := Wrap(strings.Repeat(" ", indent), text)
		words := strings.Fields(strings.Join(lines, " "))
		if want := strings.Fields(replaceControlChars(text)); strings.Join(words, " ") != strings.Join(want, " ") {
			t.Errorf("words changed: %q, want %q", words, want)
		}
		for _, line := range lines {
			if len([]rune(line)) > maxLineWidth && strings.Contains(strings.TrimSpace(line), " ") {
				t.Errorf("too wide: %q", line)
			}
		}
	})
}

func TestShellWord(t *testing.T) {
	for in, want := range map[string]string{
		".outboxtest/failures/a-1.yaml": ".outboxtest/failures/a-1.yaml",
		"a b":                           "'a b'",
		"it's":                          `'it'\''s'`,
		"$(rm)":                         "'$(rm)'",
		"":                              "''",
	} {
		if got := shellwords.Join(in); got != want {
			t.Errorf("%q: got %s, want %s", in, got, want)
		}
	}
}

// What is told of a search that a schedule or a bound ended.
func TestWhatWasRefined(t *testing.T) {
	v := Violation{
		Holds:  &Holds{Tried: 3, Found: true},
		Shrunk: &Shrunk{Calls: 100, From: Size{Orders: 4, Faults: 3}, To: Size{Orders: 2, Faults: 2}},
	}
	want := []string{
		"the violation depends on timing, and the scenario's holds reproduce it every time (tried 3 scenarios)",
		"shrunk from 4 orders and 3 faults to 2 orders and 2 faults (tried 100 scenarios); the search was incomplete, so a smaller one may fail as well",
	}
	if got := describeShrinking(v); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	v.Shrunk.From.Faults = 1
	if got := describeShrinking(v)[1]; !strings.HasPrefix(got, "with the holds that keep the timing, the scenario went from 4 orders and 1 fault to 2 orders and 2 faults") {
		t.Errorf("one that grew: %q", got)
	}
	if got := describeShrinking(Violation{}); len(got) != 0 {
		t.Errorf("got %q", got)
	}
}

// What comes back every time, and takes no schedule, is told first.
func TestTheSurestViolationComesFirst(t *testing.T) {
	sure := Reproduced{Failed: 10, Runs: 10}
	list := []Violation{
		{Summary: "rare", Reproduced: Reproduced{Failed: 1, Runs: 3}},
		{Summary: "held", Reproduced: sure, Holds: &Holds{Found: true}},
		{Summary: "less proven", Reproduced: Reproduced{Failed: 3, Runs: 3}},
		{Summary: "sure", Reproduced: sure},
	}
	slices.SortStableFunc(list, Violation.Compare)
	got := make([]string, len(list))
	for i, v := range list {
		got[i] = v.Summary
	}
	if want := []string{"sure", "less proven", "held", "rare"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// What was not shrunk says so, and what shrinks it.
func TestAViolationSaysWhyItIsNotShrunk(t *testing.T) {
	for why, fix := range map[string]string{
		"":                "",
		ReasonStopped:     "run it again without --stop-at-first to shrink it",
		ReasonBudget:      "run it again with a larger --budget, or without one, to shrink it",
		ReasonInterrupted: "run it again to shrink it",
	} {
		text := strings.Join(strings.Fields(strings.Join(ViolationDetails(Violation{Unshrunk: why}), " ")), " ")
		if says := strings.Contains(text, "not shrunk"); says != (why != "") || !strings.Contains(text, why) || !strings.Contains(text, fix) {
			t.Errorf("%q: %s", why, text)
		}
	}
}

func TestARaceIsReplayedTenTimes(t *testing.T) {
	for want, r := range map[string]Reproduced{"outboxtest replay a.yaml": {Failed: 3, Runs: 3}, "outboxtest replay a.yaml --times 10": {Failed: 2, Runs: 3}} {
		if got, none := ReplayLine(Violation{Scenario: "a.yaml", Reproduced: r}), ReplayLine(Violation{Reproduced: r}); got != want || none != "" {
			t.Errorf("got %q, want %q; and %q without a scenario", got, want, none)
		}
	}
}
