// Package output writes the result of a command to every place that the flags ask for: the
// terminal, JSON, JUnit and HTML files, the list of known failures, and a GitHub Actions job.
package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/github"
)

// Flags are the flags that say where a result goes, and how much of it is shown.
type Flags struct {
	Evidence                      Evidence
	KnownFailures                 KnownFailures
	jsonFile, junitFile, htmlFile string
	allowPartialRun               bool
}

// AddJSONFlag adds --json to a command.
func (f *Flags) AddJSONFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.jsonFile, "json", "", "write the result as JSON to `FILE`; with - the JSON goes to standard output and the report to standard error")
}

// AddReportFlags adds the flags of a command that reports violations.
func (f *Flags) AddReportFlags(cmd *cobra.Command) {
	f.AddJSONFlag(cmd)
	f.Evidence.AddFlag(cmd)
	cmd.Flags().StringVar(&f.htmlFile, "html", "", "write the result to `FILE` as one HTML page that works offline")
	cmd.Flags().StringVar(&f.junitFile, "junit", "", "write the result as JUnit XML to `FILE`, for the test reports of Jenkins, GitLab and others")
}

// AddCIFlags adds the flags for use in CI. Call it for a command whose exit status decides whether a CI pipeline
// passes.
func (f *Flags) AddCIFlags(cmd *cobra.Command) {
	f.AddReportFlags(cmd)
	f.KnownFailures.addFlags(cmd)
	cmd.Flags().BoolVar(&f.allowPartialRun, "partial-ok", false, "exit with 0 if no violation was found and all that is untried was left out for lack of time, as by --budget; any other unknown still exits with 2")
}

// Stream is standard output or standard error.
type Stream struct {
	io.Writer
	// UseColor is true if the text may be coloured.
	UseColor bool
}

// Output holds the destinations of one command's result: a text stream, and the files that the flags name.
type Output struct {
	// Text is the stream for the human-readable report.
	Text        Stream
	jsonStream  io.Writer // nil unless the JSON goes to standard output
	reportFiles []reportFile
	flags       Flags
}

// Open validates the file paths in the flags, so that the user sees a mistake before a long run starts. The files
// are written later, when there is a result.
func (f Flags) Open(stdout, stderr Stream) (o Output, err error) {
	o = Output{Text: stdout, flags: f}
	if f.jsonFile == "-" {
		o.Text, o.jsonStream = stderr, github.ForJSON(stdout.Writer)
	} else if f.jsonFile != "" {
		if err := checkFilePath("--json", f.jsonFile); err != nil {
			return o, err
		}
	}
	if o.reportFiles, err = prepareReportFiles(f); err != nil {
		return o, err
	}
	err = o.flags.KnownFailures.load()
	return o, err
}

// PrintLines prints each line with a newline.
func PrintLines(w io.Writer, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(w, line)
	}
}

// WriteJSON writes v to the place that --json names. Without that flag it does nothing.
func (o Output) WriteJSON(v any) error {
	if o.flags.jsonFile == "" {
		return nil
	}
	text, err := marshalIndentedJSON(v)
	if err != nil {
		return err
	}
	if o.jsonStream == nil {
		return wrapError("write the result as JSON", os.WriteFile(o.flags.jsonFile, text, 0o644))
	}
	_, err = o.jsonStream.Write(text)
	return wrapError("write the result as JSON to standard output", err)
}

// wrapError prefixes an error with the action that failed. It returns nil for a nil error.
func wrapError(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", action, err)
}

func marshalIndentedJSON(v any) ([]byte, error) {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("write the result as JSON: %w", err)
	}
	return append(putEachMatrixCellOnOneLine(text), '\n'), nil
}

// putEachMatrixCellOnOneLine puts each cell of the coverage matrix on one line of the JSON text. A matrix has
// hundreds of cells, and people compare them line by line.
func putEachMatrixCellOnOneLine(text []byte) []byte {
	var out []byte
	inCell := false
	lines := bytes.Split(text, []byte("\n"))
	for i, line := range lines {
		trimmed := bytes.TrimLeft(line, " ")
		startsCell := string(trimmed) == "{" && i+1 < len(lines) && bytes.HasPrefix(bytes.TrimLeft(lines[i+1], " "), []byte(`"moment":`))
		switch {
		case inCell && bytes.HasPrefix(trimmed, []byte("}")):
			out, inCell = append(out, trimmed...), false
		case inCell && out[len(out)-1] == ',':
			out = append(append(out, ' '), trimmed...)
		case inCell:
			out = append(out, trimmed...)
		default:
			if i > 0 {
				out = append(out, '\n')
			}
			out, inCell = append(out, line...), startsCell
		}
	}
	return out
}
