package report

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/properties"
)

func junit(t interface {
	Helper()
	Fatal(...any)
}, r Result) string {
	t.Helper()
	var b bytes.Buffer
	if err := WriteJUnit(&b, r); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestWriteJUnit(t *testing.T) {
	golden(t, "fail.xml", junit(t, failed()))
	golden(t, "unknown.xml", junit(t, unknown()))
	if err := WriteJUnit(full{}, passed()); !errors.Is(err, errFull) {
		t.Errorf("got %v, want the writer's error", err)
	}
}

// element is what viewers accept in an element: the schema of Jenkins' xUnit plugin, as far as
// it is asked for here. GitLab asks for less.
type element struct {
	inside   []string // may hold it
	required []string
	also     []string
	text     bool
}

func elements() map[string]element {
	why := element{inside: []string{"testcase"}, also: []string{"type", "message"}, text: true}
	return map[string]element{
		"testsuites": {inside: []string{""}, also: []string{"name", "time", "tests", "failures", "errors"}},
		"testsuite":  {inside: []string{"testsuites"}, required: []string{"name", "tests", "failures", "errors"}, also: []string{"skipped", "time"}},
		"testcase":   {inside: []string{"testsuite"}, required: []string{"name"}, also: []string{"classname", "time"}},
		"system-out": {inside: []string{"testsuite"}, text: true},
		"failure":    why, "error": why, "skipped": why,
	}
}

// shape says what a viewer would not accept.
func shape(text string) (wrong []string) {
	open := []string{""}
	for d := xml.NewDecoder(strings.NewReader(text)); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			return wrong
		}
		if err != nil {
			return append(wrong, err.Error())
		}
		in := open[len(open)-1]
		switch x := token.(type) {
		case xml.StartElement:
			name := x.Name.Local
			known, ok := elements()[name]
			if !ok || !slices.Contains(known.inside, in) {
				wrong = append(wrong, name+" in "+in)
			}
			missing := slices.Clone(known.required)
			for _, a := range x.Attr {
				missing = slices.DeleteFunc(missing, func(s string) bool { return s == a.Name.Local })
				if !slices.Contains(slices.Concat(known.required, known.also), a.Name.Local) {
					wrong = append(wrong, name+" has "+a.Name.Local)
				}
				if a.Name.Local == "time" && !regexp.MustCompile(`^\d+\.\d{3}$`).MatchString(a.Value) {
					wrong = append(wrong, "the time is "+a.Value)
				}
			}
			if len(missing) > 0 {
				wrong = append(wrong, name+" lacks "+strings.Join(missing, ", "))
			}
			open = append(open, name)
		case xml.EndElement:
			open = open[:len(open)-1]
		case xml.CharData:
			if !elements()[in].text && strings.TrimSpace(string(x)) != "" {
				wrong = append(wrong, "text in "+in)
			}
		}
	}
}

func TestViewersAcceptTheJUnitFile(t *testing.T) {
	for name, r := range map[string]Result{"pass": passed(), "fail": failed(), "unknown": unknown(), "swept": swept(), "hurried": outOfBudget()} {
		if wrong := shape(junit(t, r)); len(wrong) > 0 {
			t.Errorf("%s: %q", name, wrong)
		}
	}
	for _, text := range []string{"<testsuite/>", `<testsuites><testsuite name="a" tests="1" failures="0"/></testsuites>`, `<testsuites time="1e3"/>`, "<testsuites><testcase/></testsuites>", "<testsuites>a"} {
		if len(shape(text)) == 0 {
			t.Errorf("%s is accepted", text)
		}
	}
}

// read is a JUnit file as a viewer reads it.
func read(t interface{ Fatal(...any) }, text string) (suites junitSuites) {
	if err := xml.Unmarshal([]byte(text), &suites); err != nil {
		t.Fatal(err)
	}
	return suites
}

// What was not judged does not show as passed, and what was does.
func TestJUnitTellsTheVerdict(t *testing.T) {
	unswept := passed()
	unswept.Verdict, unswept.Points, unswept.Explored, unswept.Why = properties.UnknownResult, Points{}, nil, []string{"the applied ledger is empty"}
	unswept.Count()
	lost := outOfBudget()
	lost.Matrix = append(lost.Matrix, Row{Run: "batch", Exchange: "x #1", Cells: []Cell{{Moment: "before", Fault: "kill", Status: NotTried, Reason: ReasonShard}}})
	lost.Count()
	for _, c := range []struct {
		name                            string
		r                               Result
		passed, failed, broken, skipped int
	}{
		{"pass", passed(), 6, 0, 0, 0},
		{"fail: three violations, and one of what is not claimed", failed(), 3, 3, 1, 1},
		{"unknown", unknown(), 2, 0, 4, 1},
		{"the budget was spent", outOfBudget(), 3, 0, 0, 2},
		{"a shard is missing", lost, 3, 0, 1, 1},
		{"nothing was swept", unswept, 0, 0, 1, 5},
	} {
		all := read(t, junit(t, c.r))
		skipped, passed := 0, 0
		for _, s := range all.Suites {
			skipped += s.Skipped
			for _, one := range s.Cases {
				if one.Failure == nil && one.Error == nil && one.Skipped == nil {
					passed++
				}
			}
		}
		if passed != c.passed || all.Failures != c.failed || all.Errors != c.broken || skipped != c.skipped || all.Tests != passed+all.Failures+all.Errors+skipped {
			t.Errorf("%s: %d passed, %d failed, %d errors, %d skipped of %d\n%s", c.name, passed, all.Failures, all.Errors, skipped, all.Tests, junit(t, c.r))
		}
	}
}

// held is a text as XML can hold it.
func held(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' && !strings.ContainsRune("\t\n\r", r) || r == '\uFFFE' || r == '\uFFFF' {
			return '\uFFFD'
		}
		return r
	}, string([]rune(text)))
}

// What targets and servers said is read back as it was.
func TestTextStaysTextInJUnit(t *testing.T) {
	texts := rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{
		"]]>", "<![CDATA[", "</failure><testcase/>", "&amp;&#0;", "\x1b[31mred\x1b[0m", "\x00\xff\xfe", "a\r\nb\tc", "\uFFFF\u202e", " two  spaces ", "",
	}))
	rapid.Check(t, func(t *rapid.T) {
		summary, evidence, why, target := texts.Draw(t, "summary"), texts.Draw(t, "evidence"), texts.Draw(t, "why"), texts.Draw(t, "target")
		r := failed()
		r.Target, r.Why = target, []string{why, why}
		r.Properties[0].Violations = []Violation{{Summary: summary, Evidence: []string{evidence}}}
		text := junit(t, r)
		if wrong := shape(text); len(wrong) > 0 {
			t.Fatalf("%q", wrong)
		}
		all := read(t, text)
		failure := all.Suites[0].Cases[0].Failure
		judged := all.Suites[len(all.Suites)-1].Cases[2].Error
		switch {
		case all.Name != held(target):
			t.Fatalf("target %q, want %q", all.Name, held(target))
		case failure.Message != held(summary) || !strings.HasPrefix(failure.Text, held(summary)+"\n"):
			t.Fatalf("summary %q, want %q", failure.Message, held(summary))
		case !strings.Contains(failure.Text, "\n  evidence:\n    "+held(evidence)+"\n"):
			t.Fatalf("evidence %q is not in %q", held(evidence), failure.Text)
		case judged == nil || judged.Message != "to blame: "+r.Blame || !strings.HasSuffix(judged.Text, "\n"+held(why)):
			t.Fatalf("reason %q is not in %+v", held(why), judged)
		}
	})
}

// A viewer takes two tests of one class and name for one.
func TestJUnitNamesAreUnique(t *testing.T) {
	r := failed()
	r.Target = "./deploy/shop.v2.yaml"
	r.Properties[0].Violations = slices.Repeat(r.Properties[0].Violations[:1], 3)
	seen := map[string]int{}
	for _, s := range read(t, junit(t, r)).Suites {
		for _, c := range s.Cases {
			seen[c.Class+" "+c.Name]++
		}
	}
	fault := `deploy/shop_v2.no-lost-event kill at app.0/postgres "commit" #1 unanswered`
	for _, name := range []string{fault, fault + " (2)", fault + " (3)"} {
		if seen[name] != 1 {
			t.Errorf("%s is there %d times", name, seen[name])
		}
	}
}
