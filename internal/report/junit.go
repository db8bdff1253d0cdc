package report

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/properties"
)

// The elements of a JUnit file, with what Jenkins and GitLab read of them. The order of the
// fields is that of the file.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Time     string       `xml:"time,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Errors   int          `xml:"errors,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Name string `xml:"name,attr"`
		// Class is what GitLab shows as the suite. Jenkins takes what stands before the last dot for a package.
		Class   string      `xml:"classname,attr"`
		Failure *junitWords `xml:"failure"`
		Error   *junitWords `xml:"error"`
		Skipped *junitWords `xml:"skipped"`
	}
	// junitWords say why a test did not pass. GitLab shows the text alone, so it begins with
	// the message.
	junitWords struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes a result as a JUnit file: a suite for each property, in which each
// violation is a failed test, and one for what the run covers. What was not judged is an error
// or was skipped: nothing of it shows as passed. An error is that of w.
func WriteJUnit(w io.Writer, r Result) error {
	out := junitSuites{Name: r.Target, Time: fmt.Sprintf("%.3f", r.Seconds)}
	excused := Excuse(r)
	for _, p := range r.Properties {
		if excused.Verdict != r.Verdict && p.Verdict == properties.UnknownResult { // coverage has the doubts that count
			out.add(r.Target, p.Name, []junitCase{{Name: p.Name, Skipped: words("unknown", append([]string{"not judged in every trial"}, p.Why...)...)}})
			continue
		}
		out.add(r.Target, p.Name, propertyCases(r, p))
	}
	out.add(r.Target, "coverage", coverageCases(excused))
	text, err := xml.MarshalIndent(out, "", "  ")
	if err != nil {
		return fmt.Errorf("make XML of the result: %w", err)
	}
	_, err = w.Write(append([]byte(xml.Header), append(text, '\n')...))
	return err
}

// add adds a suite. Two tests of one name would be taken for one.
func (s *junitSuites) add(target, name string, cases []junitCase) {
	suite := junitSuite{Name: name, Tests: len(cases), Cases: cases}
	seen := map[string]int{}
	for i := range cases {
		c := &cases[i]
		c.Class = strings.ReplaceAll(strings.TrimSuffix(filepath.Clean(target), filepath.Ext(target)), ".", "_") + "." + name
		if seen[c.Name]++; seen[c.Name] > 1 {
			c.Name = fmt.Sprintf("%s (%d)", c.Name, seen[c.Name])
		}
		switch {
		case c.Failure != nil:
			suite.Failures++
		case c.Error != nil:
			suite.Errors++
		case c.Skipped != nil:
			suite.Skipped++
		}
	}
	s.Tests, s.Failures, s.Errors = s.Tests+suite.Tests, s.Failures+suite.Failures, s.Errors+suite.Errors
	s.Suites = append(s.Suites, suite)
}

// words are lines, of which the first says the most.
func words(kind string, lines ...string) *junitWords {
	return &junitWords{Message: lines[0], Type: kind, Text: strings.Join(lines, "\n")}
}

// propertyCases are the tests of one property: its violations, or one of its name.
func propertyCases(r Result, p Property) []junitCase {
	whole := junitCase{Name: p.Name}
	why := p.Why
	if len(why) == 0 {
		why = []string{"no reason was given"}
	}
	switch {
	case p.Verdict == properties.Pass && struckNothing(r):
		whole.Skipped = words("unknown", "judged in runs without faults alone")
		return []junitCase{whole}
	case p.Verdict == properties.Pass:
		return []junitCase{whole}
	case p.Verdict == properties.UnknownResult && p.Claimed:
		whole.Error = words("unknown", why...)
		return []junitCase{whole}
	case p.Verdict == properties.UnknownResult:
		whole.Skipped = words("unknown", append([]string{"unknown, and the target does not claim it"}, why...)...)
		return []junitCase{whole}
	case len(p.Violations) == 0:
		p.Violations = []Violation{{Summary: "violated"}}
	}
	var cases []junitCase
	var last *junitWords // failure
	for _, v := range p.Violations {
		c := junitCase{Name: "without any fault"}
		if v.Fault != "" || v.Others > 0 {
			c.Name = faultText(v)
		}
		switch {
		case !p.Claimed:
			c.Skipped = words(p.Name, append([]string{"for information, the target does not claim it: " + v.Summary}, violationLines(v)...)...)
		case p.known(v) != "":
			c.Skipped = words(p.Name, append([]string{"known: " + p.known(v)}, violationLines(v)...)...)
		default:
			c.Failure = words(p.Name, violationLines(v)...)
			last = c.Failure
		}
		cases = append(cases, c)
	}
	if last == nil && p.Claimed && !p.excused() { // the new ones were not looked into
		last = words(p.Name, Known(Result{Properties: []Property{p}})...)
		cases = append(cases, junitCase{Name: "not known", Failure: last})
	}
	if len(p.More) > 0 && last != nil {
		var b bytes.Buffer
		writeMore(&b, p.More)
		last.Text += "\n" + strings.TrimRight(b.String(), "\n")
	}
	return cases
}

// violationLines are what a person needs to believe a violation and to see it again. The
// evidence is as it was observed.
func violationLines(v Violation) []string {
	lines := slices.Concat([]string{v.Summary}, storyLines("  ", v.Story, replayIt(v)...), []string{"  fault: " + faultText(v)})
	if len(v.Evidence) > 0 {
		lines = append(lines, "  evidence:")
	}
	for _, e := range v.Evidence {
		lines = append(lines, "    "+e)
	}
	return append(lines, closing(v)...)
}

// struckNothing reports whether all that is known comes from runs without faults.
func struckNothing(r Result) bool {
	return r.Points.Exercised == 0 && (r.Explored == nil || r.Explored.Struck == 0)
}

// coverageCases are the tests of what a result covers.
func coverageCases(r Result) []junitCase {
	turn, struck, judged := junitCase{Name: "every cell had its turn"}, junitCase{Name: "every planned fault struck"}, junitCase{Name: "the run could be judged"}
	if struckNothing(r) {
		turn.Skipped = words("unknown", "no fault has struck")
		struck.Skipped = turn.Skipped
	}
	var missing []string
	late := true
	for _, n := range r.NotTried {
		if n.Reason != ReasonShard || r.Shard == nil {
			missing = append(missing, fmt.Sprintf("not tried: %s: %s%s", n, n.Reason, remaining(r, n)))
			late = late && (n.Reason == ReasonBudget || n.Reason == ReasonStopped)
		}
	}
	switch {
	case len(missing) > 0 && late:
		turn.Skipped = words("unknown", missing...)
	case len(missing) > 0:
		turn.Skipped, turn.Error = nil, words("unknown", missing...)
	}
	if len(r.Unreached) > 0 {
		lines := []string{counted(len(r.Unreached), "fault") + " did not strike"}
		for _, u := range r.Unreached {
			lines = append(lines, because(fmt.Sprintf("%s (%s run)", u.Fault, u.Run), u.Why))
		}
		struck.Skipped, struck.Error = nil, words("unknown", lines...)
	}
	why := r.Why
	if r.Blame != "" {
		why = append([]string{"to blame: " + r.Blame}, why...)
	}
	if len(why) > 0 {
		judged.Error = words("unknown", why...)
	}
	return []junitCase{turn, struck, judged}
}
