package report

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// These types are the elements of a JUnit file, with the attributes that Jenkins and GitLab read. The struct
// fields are in the same order as in the XML.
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
		Output   string      `xml:"system-out,omitempty"`
	}
	junitCase struct {
		Name string `xml:"name,attr"`
		// GitLab shows Class as the name of the test suite. Jenkins treats the part of Class before the last dot
		// as a package name.
		Class   string        `xml:"classname,attr"`
		Failure *junitMessage `xml:"failure"`
		Error   *junitMessage `xml:"error"`
		Skipped *junitMessage `xml:"skipped"`
	}
	// junitMessage says why a test did not pass. GitLab shows only the field Text, so Text starts with a copy of
	// Message.
	junitMessage struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes a result as a JUnit file. Each property is a suite, and each violation is a failed test. Further
// suites hold the coverage, the operations and the notes. A check without a verdict is reported as an
// error or as skipped, never as passed. WriteJUnit fails only if the write to w fails.
func WriteJUnit(w io.Writer, r Result) error {
	w, r = r.spelled(w), r.inOwnWords()
	out := junitSuites{Name: r.Target, Time: fmt.Sprintf("%.3f", r.Seconds)}
	withoutKnown := WithoutKnownFailures(r)
	for _, p := range r.Properties {
		if withoutKnown.Verdict != r.Verdict && p.Verdict == properties.UnknownResult { // skip the property here; the coverage suite reports the reasons that still affect the verdict
			out.addSuite(r.Target, p.Name, []junitCase{{Name: p.Name, Skipped: newJUnitMessage("unknown", append([]string{"not judged in every trial"}, p.Why...)...)}})
			continue
		}
		out.addSuite(r.Target, p.Name, junitCasesForProperty(r, p))
	}
	if len(r.Incidents) > 0 {
		out.addSuite(r.Target, "incidents", junitCasesForIncidents(r))
	}
	out.addSuite(r.Target, "coverage", slices.Concat(junitCasesForCoverage(withoutKnown), junitCasesForLongOutage(r), junitCasesForUnjudgedProcesses(r)))
	out.Suites[len(out.Suites)-1].Output = strings.Join(PathLines(r), "\n")
	if cases := junitCasesForOperations(r.Operations); len(cases) > 0 {
		out.addSuite(r.Target, "operations", cases)
	}
	if len(r.Notes) > 0 {
		out.addSuite(r.Target, "notes", junitCasesForNotes(r.Notes))
	}
	text, err := xml.MarshalIndent(out, "", "  ")
	if err != nil {
		return fmt.Errorf("make XML of the result: %w", err)
	}
	_, err = w.Write(append([]byte(xml.Header), append(text, '\n')...))
	return err
}

// addSuite appends a suite. If tests have the same name, addSuite appends a number to the name, because CI servers
// would treat them as one test.
func (s *junitSuites) addSuite(target, name string, cases []junitCase) {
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

// newJUnitMessage uses the first line as the message, and all lines as the text.
func newJUnitMessage(kind string, lines ...string) *junitMessage {
	return &junitMessage{Message: lines[0], Type: kind, Text: strings.Join(lines, "\n")}
}

// junitCasesForProperty returns a test for each violation of a property, or else one test with the property's name.
func junitCasesForProperty(r Result, p Property) []junitCase {
	c := junitCase{Name: p.Name}
	switch {
	case p.Verdict == properties.Pass && r.NoFaultInjected:
		c.Skipped = newJUnitMessage("unknown", "judged in fault-free runs only")
	case p.Verdict == properties.Pass && p.Untested:
		c.Skipped = newJUnitMessage("unknown", "not tested: "+whyUntested(p.Name))
	case r.whyPassIsEmpty(p) != "":
		c.Skipped = newJUnitMessage("unknown", "not tested: "+r.whyPassIsEmpty(p))
	case p.Verdict == properties.Pass:
	case p.Verdict == properties.UnknownResult && p.Claimed:
		c.Error = newJUnitMessage("unknown", p.unknownVerdictReasons()...)
	case p.Verdict == properties.UnknownResult:
		c.Skipped = newJUnitMessage("unknown", append([]string{"unknown, and the target does not claim it"}, p.unknownVerdictReasons()...)...)
	default:
		return junitCasesForViolations(p)
	}
	return []junitCase{c}
}

// junitCasesForViolations returns a test for each violation of a failed property.
func junitCasesForViolations(p Property) (cases []junitCase) {
	if len(p.Violations) == 0 {
		p.Violations = []Violation{{Summary: "violated"}}
	}
	var lastFailure *junitMessage
	for _, v := range p.Violations {
		c := junitCase{Name: "without any fault"}
		if v.Fault != "" || v.Others > 0 || v.Incident != "" {
			c.Name = faultText(v)
		}
		switch {
		case p.Warning:
			lines := append(junitViolationLines(v), "  "+howToClaim(p.Name))
			lines[0] = "warning: " + lines[0]
			c.Skipped = newJUnitMessage("warning", lines...)
		case !p.Claimed:
			c.Skipped = newJUnitMessage(p.Name, append([]string{"for information, the target does not claim it: " + ViolationTitle(v)}, junitViolationLines(v)...)...)
		case p.knownFailureReason(v) != "":
			c.Skipped = newJUnitMessage(p.Name, append([]string{"known: " + p.knownFailureReason(v)}, junitViolationLines(v)...)...)
		default:
			c.Failure = newJUnitMessage(p.Name, junitViolationLines(v)...)
			lastFailure = c.Failure
		}
		cases = append(cases, c)
	}
	if lastFailure == nil && p.Claimed && !p.hasOnlyKnownFailures() { // some violations are not on the list of known failures, but the run did not replay them
		lastFailure = newJUnitMessage(p.Name, KnownFailureLines(Result{Properties: []Property{p}})...)
		cases = append(cases, junitCase{Name: "not on the known list", Failure: lastFailure})
	}
	if len(p.More) > 0 && lastFailure != nil {
		var b bytes.Buffer
		writeUnreplayedFaults(&b, p.More)
		lastFailure.Text += "\n" + strings.TrimRight(b.String(), "\n")
	}
	return cases
}

// junitViolationLines returns the evidence for a violation and the command that replays it. Unlike
// [ViolationDetails], it does not wrap the evidence lines.
func junitViolationLines(v Violation) []string {
	lines := slices.Concat([]string{ViolationTitle(v)}, PlaceLines("  ", v.Places), violationExplanationLines("  ", v.Story, replayCommandLines(v)...), []string{"  fault: " + faultText(v)})
	if len(v.Evidence) > 0 {
		lines = append(lines, "  evidence:")
	}
	for _, e := range v.Evidence {
		lines = append(lines, "    "+e)
	}
	return append(lines, violationFooterLines(v)...)
}

// junitCasesForNotes returns a skipped test for each note. GitLab shows no other text of a suite.
func junitCasesForNotes(notes []properties.Note) (cases []junitCase) {
	notes = AddNotes(nil, notes...)
	for i, text := range noteTexts(notes) {
		note := notes[i]
		cases = append(cases, junitCase{Name: note.Text, Skipped: newJUnitMessage(cmp.Or(string(note.Outcome), "note"), "breaks no rule: "+text)})
	}
	return cases
}

// junitCasesForCoverage returns the tests that say whether the run covered everything that was planned.
func junitCasesForCoverage(r Result) []junitCase {
	tried, fired, judged := junitCase{Name: "every cell was tried"}, junitCase{Name: "every planned fault fired"}, junitCase{Name: "the run could be judged"}
	if r.NoFaultInjected {
		tried.Skipped = newJUnitMessage("unknown", "no fault has fired")
		fired.Skipped = tried.Skipped
	}
	var missing []string
	endedEarly := true
	for _, g := range r.gaps() {
		if g.reason != ReasonShard || r.Shard == nil {
			missing = append(missing, g.line)
			endedEarly = endedEarly && (g.isForLackOfTime() || g.reason == ReasonStopped)
		}
	}
	switch {
	case len(missing) > 0 && endedEarly:
		tried.Skipped = newJUnitMessage("unknown", missing...)
	case len(missing) > 0:
		tried.Skipped, tried.Error = nil, newJUnitMessage("unknown", missing...)
	}
	if len(r.Unreached) > 0 {
		lines := []string{lists.Count(len(r.Unreached), "fault") + " did not fire"}
		for _, u := range r.Unreached {
			lines = append(lines, u.reportLine())
		}
		fired.Skipped, fired.Error = nil, newJUnitMessage("unknown", lines...)
	}
	why := r.Why
	if r.Blame != "" {
		why = append([]string{"to blame: " + r.Blame}, why...)
	}
	if len(why) > 0 {
		judged.Error = newJUnitMessage("unknown", why...)
	}
	if r.Quick == nil {
		return []junitCase{tried, fired, judged}
	}
	tried.Name = "every cell of the quick plan was tried"
	return []junitCase{tried, fired, judged, {Name: "the whole sweep", Skipped: newJUnitMessage("quick", QuickLine(r))}}
}

func junitCasesForLongOutage(r Result) []junitCase {
	if line := LongOutageLine(r); line != "" {
		return []junitCase{{Name: "a long outage", Skipped: newJUnitMessage("unknown", line)}}
	}
	return nil
}

// junitCasesForOperations returns one test for each operation, which passes if the run has seen that operation commit.
func junitCasesForOperations(operations []Operation) (cases []junitCase) {
	for _, o := range operations {
		c := junitCase{Name: replaceControlChars(o.describe()) + " was called"}
		if o.IsUntested {
			c.Skipped = newJUnitMessage("unknown", "the run never saw this operation commit")
		}
		cases = append(cases, c)
	}
	return cases
}
