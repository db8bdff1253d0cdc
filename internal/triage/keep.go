package triage

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/whole"
	"github.com/outboxtest/outboxtest/properties"
)

// The ends of the names of what is kept of a violation.
const (
	scenarioEnd = ".yaml"
	historyEnd  = ".jsonl"
	logsEnd     = ".logs"
)

// writeDown tells a violation, and keeps the scenario, the history and the logs of
// its trial while they are there. Which of them cannot be written is told with it:
// a full disk takes nothing away from what was found.
func (q *Inquiry) writeDown(v Visit, property string, violation properties.Violation, into *report.Violation) *finding {
	x := &finding{property: property, kind: kindOfPoint(v.Scenario), struck: struckRoles(v.Scenario), random: v.Random, violation: into}
	q.tell(x, v, violation, q.keep(x, v, violation))
	q.Findings.lock(func() { q.Findings.list = append(q.Findings.list, x) })
	return x
}

// rewrite puts another trial in the place of the one that a violation was told of.
// The files that are there stay, and the error says why, unless all of them can be
// replaced.
func (q *Inquiry) rewrite(x *finding, v Visit, violation properties.Violation) error {
	if x.base == "" {
		q.tell(x, v, violation, q.keep(x, v, violation))
		return nil
	}
	if err := replaceFiles(x.base, v, comments(x, violation)); err != nil {
		return err
	}
	q.tell(x, v, violation, kept{scenario: true, history: true, logs: true})
	return nil
}

// kept says what of a trial was written, and why the rest was not.
type kept struct {
	scenario, history, logs bool
	unkept                  error
}

// keep writes the files of a finding that has none, each that it can. Without the
// scenario the others are worth little, and the name is given back.
func (q *Inquiry) keep(x *finding, v Visit, violation properties.Violation) kept {
	base, err := q.freeName(x.property)
	if err != nil {
		return kept{unkept: fmt.Errorf("its files could not be written: %w", err)}
	}
	x.base = base
	k := writeFiles(base, v, comments(x, violation))
	if !k.scenario {
		x.base = ""
		if err := removeFiles(base); err != nil {
			k.unkept = fmt.Errorf("%w; and an empty file stays: %w", k.unkept, err)
		}
	}
	return k
}

// freeName is a file name under Out that no finding has yet, without extension.
// An empty scenario claims it: several jobs write findings.
func (q *Inquiry) freeName(property string) (string, error) {
	dir := filepath.Join(q.Out, "failures")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for i := 1; ; i++ {
		base := filepath.Join(dir, fmt.Sprintf("%s-%s-%d", q.Name, property, i))
		f, err := os.OpenFile(base+scenarioEnd, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
		if os.IsExist(err) {
			continue
		}
		if err != nil {
			return "", err
		}
		return base, f.Close()
	}
}

// comments are the head of a finding's scenario.
func comments(x *finding, violation properties.Violation) []string {
	return []string{x.property + ": " + violation.Summary, "replay it: outboxtest replay " + report.Path(x.base+scenarioEnd)}
}

// writeFiles writes what is kept of a trial. Each file is there whole or not at all.
func writeFiles(base string, v Visit, comment []string) kept {
	saved := scenario.Save(base+scenarioEnd, v.Scenario, comment...)
	judged := whole.File(base+historyEnd, func(w io.Writer) error { return properties.Write(w, v.History) })
	logged := whole.Folder(base+logsEnd, v.Logs)
	var failed []error
	for _, f := range []struct {
		what string
		err  error
	}{{"the scenario", saved}, {"the history", judged}, {"the logs", logged}} {
		if at, ok := errors.AsType[*whole.Error](f.err); ok {
			failed = append(failed, fmt.Errorf("%s could not be written to %w", f.what, at))
		} else if f.err != nil {
			failed = append(failed, fmt.Errorf("%s could not be written: %w", f.what, f.err))
		}
	}
	return kept{scenario: saved == nil, history: judged == nil, logs: logged == nil, unkept: errors.Join(failed...)}
}

// replaceFiles writes what is kept of a trial in the place of another one's, all of
// it or nothing.
func replaceFiles(base string, v Visit, comment []string) error {
	next := base + ".next"
	if k := writeFiles(next, v, comment); k.unkept != nil {
		return errors.Join(k.unkept, removeFiles(next))
	}
	if err := os.RemoveAll(base + logsEnd); err != nil {
		return fmt.Errorf("replace the logs of a failure: %w", err)
	}
	for _, end := range []string{scenarioEnd, historyEnd, logsEnd} {
		if err := os.Rename(next+end, base+end); err != nil {
			return fmt.Errorf("replace a failure: %w", err)
		}
	}
	return nil
}

func removeFiles(base string) (failed error) {
	for _, end := range []string{scenarioEnd, historyEnd, logsEnd} {
		failed = errors.Join(failed, os.RemoveAll(base+end))
	}
	return failed
}

// tell has a finding's violation be that of a trial, with the files that are kept
// of it.
func (q *Inquiry) tell(x *finding, v Visit, violation properties.Violation, k kept) {
	all, cause := v.Scenario.AllFaults(), ""
	if len(all) == 1 {
		cause = causeOf(all[0])
	}
	point, near := noFault, v.Scenario.Near(violation.Order)
	if len(near) > 0 {
		last := near[len(near)-1]
		if point = "clock " + last.Clock.String(); last.At != nil {
			point = last.At.String()
		}
	}
	unkept, command := "", ""
	if k.unkept != nil {
		unkept = strings.ReplaceAll(k.unkept.Error(), "\n", "; ")
		q.Log.Warn("what was found could not be written down", "property", x.property, "error", k.unkept)
	}
	if !k.scenario {
		command = q.Command(v.Scenario)
	}
	told := story.Tell(v.History, x.property, violation)
	text, _ := scenario.Format(v.Scenario) // what cannot be written is told as unkept
	q.Findings.lock(func() {
		into := x.violation
		into.Story, into.ScenarioText = told, string(text)
		into.Summary, into.Order, into.Evidence = violation.Summary, violation.Order, violation.Evidence
		into.Point, into.Fault, into.Others = point, faults.FormatFaults(near), len(all)-len(near)
		into.Scenario, into.History, into.Logs, into.Unkept, into.Command = "", "", "", unkept, command
		if k.scenario {
			into.Scenario = report.Path(x.base + scenarioEnd)
		}
		if k.scenario && k.history {
			into.History = report.Path(x.base + historyEnd)
		}
		if k.scenario && k.logs {
			into.Logs = report.Path(x.base + logsEnd)
		}
		x.cause = cause
	})
}
