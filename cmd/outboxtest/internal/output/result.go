package output

import (
	"cmp"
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
	var coverageErr, resultErr, pageErr error
	var coverage, page string
	if dir != "" {
		if coverageErr, resultErr = saveResult(dir, result); coverageErr == nil {
			coverage = filepath.Join(dir, report.CoverageFile)
		}
		page, pageErr = SavePage(filepath.Join(dir, report.HTMLFile), result)
	}
	withoutKnown := report.WithoutKnownFailures(result)
	if o.flags.allowPartialRun && withoutKnown.Verdict == properties.UnknownResult {
		lastLines = append(lastLines, report.PartialOKLine(withoutKnown))
	}
	printErr := o.printReport(result, coverage, cmp.Or(o.flags.htmlFile, page))
	if len(lastLines) > 0 && printErr == nil { // these lines explain the exit status, so they stand apart
		_, printErr = fmt.Fprintln(o.Text, "\n"+strings.Join(lastLines, "\n"))
	}
	return o.verdictForExitStatus(withoutKnown), JoinWriteErrors(knownErr, resultErr, coverageErr, pageErr, wrapError("print the report", printErr), o.WriteJSON(result), o.WriteReports(result))
}

// printReport prints the short or the long report. The path of a file that was not written is empty.
func (o Output) printReport(r report.Result, coverage, page string) error {
	if !o.flags.Evidence.IsWanted() {
		return report.WriteScreen(o.Text, r, o.Text.UseColor, PageLine(page))
	}
	var fileLines []string
	if len(r.Matrix) > 0 && coverage != "" {
		fileLines = append(fileLines, "cell by cell: "+report.DisplayPath(coverage))
	}
	if len(r.Incidents) > 0 && coverage != "" {
		fileLines = append(fileLines, "variant by variant: "+report.DisplayPath(coverage))
	}
	if page != "" {
		fileLines = append(fileLines, "as a web page: "+report.DisplayPath(page))
	}
	return report.Write(o.Text, o.flags.Evidence.removeProxyLogUnlessRequested(r), o.Text.UseColor, fileLines...)
}

// SavePage writes the HTML report. It returns the path, or "" after an error.
func SavePage(path string, r report.Result) (string, error) {
	if err := atomicfile.WriteFile(path, func(w io.Writer) error { return report.WriteHTML(w, r) }); err != nil {
		return "", fmt.Errorf("write the HTML report: %w", err)
	}
	return path, nil
}

// PageLine ends a short report. It names the HTML report, or says how to get the rest if the path is empty.
func PageLine(path string) string {
	if path == "" {
		return "Full report: add --evidence, or --html FILE"
	}
	return "Full report: " + report.PrintableLine(report.DisplayPath(path))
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
	for _, name := range []string{report.ResultFile, report.CoverageFile, report.HTMLFile} {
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

// writeToGitHub shows each bug as an annotation, and adds the result to the job's summary.
func (o Output) writeToGitHub(log *github.Log, r report.Result) error {
	lines := report.Annotations(r, github.PathInRepository)
	if withoutKnown := report.WithoutKnownFailures(r); o.verdictForExitStatus(withoutKnown) == properties.UnknownResult {
		lines = append(lines, report.Annotation("no verdict", strings.Join(report.UnknownReasons(withoutKnown), "\n")))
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
