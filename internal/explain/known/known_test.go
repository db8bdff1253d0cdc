package known

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

const kill, cut = `kill at relay.1/postgres "commit" #2 unanswered`, `cut at relay.0/broker "publish" #1 before`

// swept is a whole sweep with kills that has seen these losses.
func swept(seen ...report.Sighting) report.Result {
	p := report.Property{Name: properties.NoLostEvent, Claimed: true, Verdict: properties.Pass}
	for _, s := range seen {
		p.Verdict, p.Seen = properties.Fail, report.AddSighting(p.Seen, s)
	}
	for _, s := range seen[:min(1, len(seen))] { // the others were not looked into
		p.Violations = append(p.Violations, report.Violation{Summary: "lost", Sighting: s})
	}
	r := report.Result{Verdict: p.Verdict, Properties: []report.Property{p}, Matrix: []report.Row{{Cells: []report.Cell{{Fault: "kill", Status: report.Exercised}}}}}
	r.Count()
	return r
}

func TestOnlyWhatIsOnTheListIsExcused(t *testing.T) {
	marked := report.NewSighting(kill, "marked-before-publish")
	with := func(change func(*report.Result)) report.Result {
		r := swept(marked)
		change(&r)
		return r
	}
	for name, c := range map[string]struct {
		result report.Result
		want   properties.Verdict
		gone   int
	}{
		"the same":                     {swept(marked), properties.Pass, 0},
		"its cause at another point":   {swept(report.NewSighting(cut, marked.Cause)), properties.Pass, 0},
		"its point on another replica": {swept(report.NewSighting(`kill at relay.*/postgres "commit" #7 unanswered`, "")), properties.Pass, 0},
		"another cause at its point":   {swept(report.NewSighting(kill, "claim-never-ends")), properties.Fail, 1},
		"one more, not looked into":    {swept(marked, report.NewSighting(cut, "")), properties.Fail, 0},
		"another property":             {with(func(r *report.Result) { r.Properties[0].Name = properties.AppliedOnce }), properties.Fail, 1},
		"one of an older release":      {with(func(r *report.Result) { r.Properties[0].Violations[0].Sighting = report.Sighting{} }), properties.Fail, 0},
		"a trial without a verdict":    {with(func(r *report.Result) { r.Doubts = []string{"no relay ran"} }), properties.UnknownResult, 0},
		"a fault that did not fire":    {with(func(r *report.Result) { r.Unreached = make([]report.Unreached, 1) }), properties.UnknownResult, 0},
		"ended at the first":           {with(func(r *report.Result) { r.NotTried = []report.LeftOut{{Reason: report.ReasonStopped, Cells: 9}} }), properties.UnknownResult, 0},
		"nothing swept":                {with(func(r *report.Result) { r.Matrix = nil; r.Count() }), properties.UnknownResult, 0},
		"fixed":                        {swept(), properties.Pass, 1},
		"not seen at some points":      {with(func(r *report.Result) { *r = swept(); r.Only = "app" }), properties.Pass, 0},
		"not seen with other faults":   {with(func(r *report.Result) { *r = swept(); r.Matrix[0].Cells[0].Fault = "cut" }), properties.Pass, 0},
	} {
		var l List
		l.Accept(swept(marked), "ticket 7")
		l.Mark(&c.result)
		if got := report.WithoutKnownFailures(c.result).Verdict; got != c.want || len(c.result.Gone) != c.gone {
			t.Errorf("%s: %s, want %s; gone: %v", name, got, c.want, c.result.Gone)
		}
		var xml strings.Builder
		if err := report.WriteJUnit(&xml, c.result); err != nil || strings.Contains(xml.String(), "<failure") != (c.want == properties.Fail) ||
			strings.Contains(xml.String(), "<error") != (c.want == properties.UnknownResult) {
			t.Errorf("%s: JUnit does not say %s: %v\n%s", name, c.want, err, &xml)
		}
	}
}

const byHand = "# ask Ada first\nversion: 1\nknown:\n- property: applied-once # the mailer\n  reason: old\n  faults: [no fault]\n"

func TestAcceptKeepsWhatPeopleWrote(t *testing.T) {
	l, err := parse([]byte("\ufeff" + strings.ReplaceAll(byHand, "\n", "\r\n")))
	if err != nil {
		t.Fatal(err)
	}
	r, path := swept(report.NewSighting(kill, ""), report.NewSighting(cut, "")), filepath.Join(t.TempDir(), "known.yaml")
	if first, again := l.Accept(r, "see: #7 'größer'"), l.Accept(r, "again"); first != 1 || again != 0 {
		t.Errorf("%d entries were added, and then %d", first, again)
	}
	if err := l.Save(path); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	for _, want := range []string{"# ask Ada first", "# the mailer", "reason: old", "#7", `kill at relay/postgres "commit" unanswered`} {
		if !strings.Contains(string(text), want) {
			t.Errorf("it lacks %q:\n%s", want, text)
		}
	}
}

func TestAWrongListIsRefused(t *testing.T) {
	for _, c := range [][3]string{
		{"version: 1", "version: 2", "version 2"}, {"applied-once", "once", `entry 1: there is no property "once"`}, {"old", `""`, "no reason"},
		{"no fault", "", "no faults"}, {"reason:", "why:", `[5:3] unknown field "why"`}, {"reason:", "cause: x\n  reason:", `no cause "x"`},
		{"known:", "---\nknown:", "second document"}, {"old", strings.Repeat("x", maxFileBytes), "longer than"},
	} {
		if _, err := parse([]byte(strings.Replace(byHand, c[0], c[1], 1))); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("got %v, want %q", err, c[2])
		}
	}
}

// No list excuses a violation that it does not name.
func FuzzList(f *testing.F) {
	f.Add([]byte(byHand))
	f.Add([]byte(""))
	f.Fuzz(func(t *testing.T, text []byte) {
		l, err := parse(text)
		if err != nil {
			return
		}
		r := swept(report.NewSighting("a fault that no list can hold: "+string(text), ""))
		if l.Mark(&r); report.WithoutKnownFailures(r).Verdict != properties.Fail {
			t.Errorf("%q excuses it", text)
		}
	})
}

func TestAShardThatSweptNothingIsNotExcused(t *testing.T) {
	for sweeps, want := range map[bool]properties.Verdict{true: properties.Pass, false: properties.UnknownResult} {
		one, two := swept(), swept(report.NewSighting("", ""))
		one.Shard, two.Shard = &report.Shard{Index: 1, Of: 2}, &report.Shard{Index: 2, Of: 2}
		if !sweeps {
			two.Matrix, two.Points = nil, report.Points{}
		}
		r, err := report.Merge([]report.Result{one, two}, []string{"one", "two"})
		var l List
		l.Accept(r, "a race")
		if l.Mark(&r); err != nil || report.WithoutKnownFailures(r).Verdict != want {
			t.Errorf("got %s, want %s: %v", report.WithoutKnownFailures(r).Verdict, want, err)
		}
	}
}
