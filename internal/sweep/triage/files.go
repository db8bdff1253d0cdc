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
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/meaning"
	"github.com/outboxtest/outboxtest/properties"
)

// These are the extensions of the files that are saved for a finding.
const (
	scenarioExt = ".yaml"
	historyExt  = ".jsonl"
	logsExt     = ".logs"
)

// addFinding adds a finding, and saves the scenario, the history and the logs of its trial. If a file cannot be
// written, the finding is still added and mentions the error. A full disk must not hide a violation.
func (tr *Triager) addFinding(t Trial, p properties.Result, violation explainedViolation, record *report.Violation) *finding {
	x := &finding{property: t.reportedName(p), judgedProperty: p.Property, faultSignature: t.signature(), faultedRoles: FaultedRoles(t.Scenario), isFromRandomScenario: t.IsRandom, followsHazard: t.FollowsHazard, reportEntry: record}
	tr.updateReportEntry(x, t, violation, tr.saveFiles(x, t, violation))
	tr.Findings.withLock(func() { tr.Findings.allFindings = append(tr.Findings.allFindings, x) })
	return x
}

// SaveUnknownTrial saves the scenario, the history and the logs of a trial without a verdict, and returns the path of
// the scenario. No command line can replay the variant of an incident, so these files are the only way to look into it.
func (tr *Triager) SaveUnknownTrial(t Trial) (scenarioPath string, err error) {
	base, err := tr.reserveFindingPath(string(properties.UnknownResult))
	if err != nil {
		return "", err
	}
	scenarioPath = report.DisplayPath(base + scenarioExt)
	if saved := tr.writeFiles(base, t, []string{t.Variant + " had no verdict", tr.replayComment(base)}); saved.err != nil {
		return "", errors.Join(saved.err, removeFiles(base))
	}
	return scenarioPath, nil
}

// rewriteFinding replaces the saved trial of a finding with another trial. It replaces all existing files of the
// finding. If that is not possible, it keeps the old files and returns the error.
func (tr *Triager) rewriteFinding(x *finding, t Trial, violation explainedViolation) error {
	if x.basePath == "" {
		tr.updateReportEntry(x, t, violation, tr.saveFiles(x, t, violation))
		return nil
	}
	if err := tr.replaceFiles(x.basePath, t, tr.scenarioHeader(x, violation)); err != nil {
		return err
	}
	tr.updateReportEntry(x, t, violation, savedFiles{hasScenario: true, hasHistory: true, hasLogs: t.LogsDir != ""})
	return nil
}

// savedFiles says which files of a trial were written, and why the others were not.
type savedFiles struct {
	hasScenario, hasHistory, hasLogs bool
	err                              error
}

// saveFiles writes as many of a new finding's files as it can. If the scenario file cannot be written, the other
// files are of little use, so saveFiles removes them.
func (tr *Triager) saveFiles(x *finding, t Trial, violation explainedViolation) savedFiles {
	base, err := tr.reserveFindingPath(x.property)
	if err != nil {
		return savedFiles{err: fmt.Errorf("its files could not be written: %w", err)}
	}
	x.basePath = base
	saved := tr.writeFiles(base, t, tr.scenarioHeader(x, violation))
	if !saved.hasScenario {
		x.basePath = ""
		if err := removeFiles(base); err != nil {
			saved.err = fmt.Errorf("%w; and an empty file stays: %w", saved.err, err)
		}
	}
	return saved
}

// reserveFindingPath returns an unused path for a finding's files, under OutputDir and without an extension. It
// creates an empty scenario file at that path, so that no other worker can choose the same path.
func (tr *Triager) reserveFindingPath(property string) (string, error) {
	dir := tr.failuresDir()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	for i := 1; ; i++ {
		base := filepath.Join(dir, fmt.Sprintf("%s-%s-%d", tr.FilePrefix, property, i))
		f, err := os.OpenFile(base+scenarioExt, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
		if os.IsExist(err) {
			continue
		}
		if err != nil {
			return "", err
		}
		return base, f.Close()
	}
}

// scenarioHeader returns the comment lines at the top of a finding's scenario file.
func (tr *Triager) scenarioHeader(x *finding, violation explainedViolation) []string {
	return []string{x.property + ": " + violation.Summary, tr.replayComment(x.basePath)}
}

func (tr *Triager) replayComment(base string) string {
	return "replay it: " + report.ReplayLine(report.Violation{Scenario: report.DisplayPath(base + scenarioExt), ReplayFlags: tr.ReplayFlags})
}

// scenarioToSave names the trial's database and what its faults have hit, so that a replay does the same.
func (t Trial) scenarioToSave() scenario.Scenario {
	s := meaning.Add(t.Scenario, t.History)
	if len(t.History) > 0 && t.History[0].Trial != nil {
		s.Database = string(t.History[0].Trial.Database)
	}
	return s
}

// writeFiles saves a trial. Each file is written completely or not at all.
func (tr *Triager) writeFiles(base string, t Trial, header []string) savedFiles {
	var errs []error
	succeeded := func(what string, err error) bool {
		if pathErr, ok := errors.AsType[*atomicfile.Error](err); ok {
			errs = append(errs, fmt.Errorf("%s could not be written to %w", what, pathErr))
		} else if err != nil {
			errs = append(errs, fmt.Errorf("%s could not be written: %w", what, err))
		}
		return err == nil
	}
	events := secret.Masked(tr.Secrets, t.History)
	saved := savedFiles{
		hasScenario: succeeded("the scenario", scenario.Save(base+scenarioExt, t.scenarioToSave(), secret.Masked(tr.Secrets, header)...)),
		hasHistory:  succeeded("the history", atomicfile.WriteFile(base+historyExt, func(w io.Writer) error { return properties.Write(w, events) })),
		hasLogs:     t.LogsDir != "" && succeeded("the logs", atomicfile.CopyTexts(base+logsExt, t.LogsDir, tr.Secrets.Mask)),
	}
	saved.err = errors.Join(errs...)
	return saved
}

// replaceFiles saves a trial in place of another one. The old files stay unless all new files were written.
func (tr *Triager) replaceFiles(base string, t Trial, header []string) error {
	next := base + ".next"
	if saved := tr.writeFiles(next, t, header); saved.err != nil {
		return errors.Join(saved.err, removeFiles(next))
	}
	if err := os.RemoveAll(base + logsExt); err != nil {
		return fmt.Errorf("replace the logs of a failure: %w", err)
	}
	for _, ext := range []string{scenarioExt, historyExt, logsExt} {
		if ext == logsExt && t.LogsDir == "" {
			continue
		}
		if err := os.Rename(next+ext, base+ext); err != nil {
			return fmt.Errorf("replace a failure: %w", err)
		}
	}
	return nil
}

func removeFiles(base string) error {
	return errors.Join(os.RemoveAll(base+scenarioExt), os.RemoveAll(base+historyExt), os.RemoveAll(base+logsExt))
}

// updateReportEntry copies the details of a violation, and the paths of the saved files, into the finding's entry
// in the report.
func (tr *Triager) updateReportEntry(x *finding, t Trial, violation explainedViolation, saved savedFiles) {
	all, singleFault := t.Scenario.AllFaults(), ""
	if len(all) == 1 {
		singleFault = faultKey(all[0])
	}
	inFile := t.scenarioToSave()
	point, near := noFault, inFile.Near(violation.Order)
	for _, f := range near { // the last fault with a trigger of its own gives the point
		if f.At != nil {
			point = f.At.String()
		} else if !f.IsDuringPrevious() {
			point = "clock " + f.Clock.String()
		}
	}
	whyNotSaved, command := "", ""
	if saved.err != nil {
		whyNotSaved = strings.ReplaceAll(saved.err.Error(), "\n", "; ")
		tr.Log.Warn("the files of a finding could not be saved", "property", x.property, "error", saved.err)
	}
	if !saved.hasScenario {
		command = tr.Executor.ReplayCommand(t.Scenario)
	}
	pathIf := func(written bool, ext string) string {
		if !saved.hasScenario || !written {
			return ""
		}
		return report.DisplayPath(x.basePath + ext)
	}
	text, _ := scenario.Format(inFile) // saved.err already contains any error from formatting this scenario
	tr.Findings.withLock(func() {
		x.bug = t.Bug(x.judgedProperty, violation.Violation)
		record := x.reportEntry
		record.Story, record.ScenarioText, record.Incident = violation.story, string(text), t.Variant
		record.Summary, record.Order, record.Outcome, record.Evidence = violation.Summary, violation.Order, violation.Outcome, violation.Evidence
		record.Point, record.Fault, record.Others = point, faults.FormatFaults(near), len(all)-len(near)
		record.Scenario, record.History, record.Logs = pathIf(saved.hasScenario, scenarioExt), pathIf(saved.hasHistory, historyExt), pathIf(saved.hasLogs, logsExt)
		record.ReplayFlags = tr.ReplayFlags
		record.Unkept, record.Command, x.singleFaultKey = whyNotSaved, command, singleFault
	})
}
