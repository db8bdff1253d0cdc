package output

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/github"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/properties"
)

// WriteError means that the command reached a verdict, but could not write all of its output.
type WriteError struct{ error }

func (e *WriteError) Unwrap() error { return e.error }

// JoinWriteErrors combines errors into a [*WriteError]. It returns nil if all of them are nil.
func JoinWriteErrors(errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return &WriteError{err}
	}
	return nil
}

// WriteResult saves the result of a run in dir, unless dir is empty. Then it prints the report and writes the
// files that the flags ask for. If one write fails, the other writes are still tried. WriteResult returns the
// verdict that decides the exit status.
func (o Output) WriteResult(dir string, result report.Result) (properties.Verdict, error) {
	lastLines, knownErr := o.flags.KnownFailures.markKnownViolations(&result)
	var coverageErr, resultErr error
	if dir != "" {
		coverageErr, resultErr = saveResult(dir, result)
	}
	var fileLines []string
	if len(result.Matrix) > 0 && dir != "" && coverageErr == nil {
		fileLines = append(fileLines, "cell by cell: "+report.DisplayPath(filepath.Join(dir, report.CoverageFile)))
	}
	if len(result.Incidents) > 0 && dir != "" && coverageErr == nil {
		fileLines = append(fileLines, "variant by variant: "+report.DisplayPath(filepath.Join(dir, report.CoverageFile)))
	}
	withoutKnown := report.WithoutKnownFailures(result)
	if o.flags.allowPartialRun && withoutKnown.Verdict == properties.UnknownResult {
		lastLines = append(lastLines, report.PartialOKLine(withoutKnown))
	}
	printErr := report.Write(o.Text, o.flags.Evidence.removeProxyLogUnlessRequested(result), o.Text.UseColor, fileLines...)
	if len(lastLines) > 0 && printErr == nil {
		if len(result.Notes) > 0 { // these lines explain the exit status, and must not read as more notes
			lastLines = append([]string{""}, lastLines...)
		}
		_, printErr = fmt.Fprintln(o.Text, strings.Join(lastLines, "\n"))
	}
	return o.verdictForExitStatus(withoutKnown), JoinWriteErrors(knownErr, resultErr, coverageErr, wrapError("print the report", printErr), o.WriteJSON(result), o.WriteReports(result))
}

// verdictForExitStatus returns the verdict that decides the exit status. With --partial-ok, an unknown verdict can
// count as a pass.
func (o Output) verdictForExitStatus(r report.Result) properties.Verdict {
	if o.flags.allowPartialRun && report.EndedByBudget(r) {
		return properties.Pass
	}
	return r.Verdict
}

// saveResult writes two files into dir: coverage.txt for people, and result.json for the merge command.
func saveResult(dir string, r report.Result) (coverageErr, resultErr error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make the folder for the result: %w", err), nil
	}
	coverageErr = atomicfile.WriteFile(filepath.Join(dir, report.CoverageFile), func(w io.Writer) error { return report.WriteCoverage(w, r) })
	text, resultErr := marshalIndentedJSON(r)
	if resultErr == nil {
		resultErr = atomicfile.WriteBytes(filepath.Join(dir, report.ResultFile), text)
	}
	return wrapError("write the coverage", coverageErr), wrapError("write the result", resultErr)
}

// RemoveOldResult deletes the result of an earlier run from dir. Otherwise, if this run ended without a result, a
// user could mistake the old result for the new one.
func RemoveOldResult(dir string) error {
	for _, name := range []string{report.ResultFile, report.CoverageFile} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("remove the result of an earlier run: %w", err)
		}
	}
	return nil
}

// WriteReports writes the JUnit and HTML files that the flags ask for. In GitHub Actions it also
// writes the annotations and the summary of the job.
func (o Output) WriteReports(r report.Result) error {
	var errs []error
	for _, f := range o.reportFiles {
		errs = append(errs, wrapError("write the "+f.formatName+" file", atomicfile.WriteFile(f.path, func(w io.Writer) error { return f.write(w, r) })))
	}
	if log, ok := o.Text.Writer.(*github.Log); ok {
		errs = append(errs, o.writeToGitHub(log, r))
	}
	return errors.Join(errs...)
}

// writeToGitHub shows each violation as an annotation on the manifest, and adds the result to the job's summary.
func (o Output) writeToGitHub(log *github.Log, r report.Result) error {
	lines := report.Annotations(r, github.PathInRepository(r.Target))
	if withoutKnown := report.WithoutKnownFailures(r); o.verdictForExitStatus(withoutKnown) == properties.UnknownResult {
		lines = append(lines, report.Annotation("", "no verdict", strings.Join(report.UnknownReasons(withoutKnown), "\n")))
	}
	if err := log.WriteCommands(lines...); err != nil {
		return err
	}
	return github.AppendSummary(func(w io.Writer) error {
		err := report.WriteMarkdown(w, o.flags.Evidence.removeProxyLogUnlessRequested(r))
		if err == nil && o.flags.allowPartialRun && r.Verdict == properties.UnknownResult {
			_, err = fmt.Fprintf(w, "The result %s.\n\n", report.PartialOKLine(r))
		}
		return err
	})
}
