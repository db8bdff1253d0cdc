package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// printMisses warns that a scenario has not tested what it was saved for.
func (c *replayCommand) printMisses(w io.Writer, source string, replayed harness.Replayed) {
	misses := slices.Concat(replayed.BackgroundHits, replayed.MissedDrops)
	if len(misses) == 0 {
		return
	}
	fmt.Fprintln(w, "\nWARNING: this replay may not have tested what the scenario was written for.")
	for _, miss := range misses {
		output.PrintLines(w, report.Wrap("  ", miss+"."))
	}
	if c.savePath == "" && len(replayed.BackgroundHits) > 0 {
		path := strings.TrimSuffix(source, filepath.Ext(source)) + "-new.yaml"
		if isFaultTextRatherThanPath(source) {
			path = "scenario.yaml"
		}
		fmt.Fprintf(w, "  save it anew, counting only the traffic of orders: %s\n", c.commandLine(source, "--save", path))
	}
	fmt.Fprintln(w)
}

func (c *replayCommand) checkSavePath(argument string) error {
	switch _, err := os.Lstat(c.savePath); {
	case c.savePath == "":
	case isFolder(argument):
		return exit.BadInput("--save writes one scenario, and %s is a folder: name one of its files", argument)
	case err == nil:
		return exit.BadInput("--save %s: that exists already: choose a new name", c.savePath)
	case !isFolder(filepath.Dir(c.savePath)):
		return exit.BadInput("--save %s: there is no folder %s: create it first", c.savePath, filepath.Dir(c.savePath))
	}
	return nil
}

// saveWithMeanings writes the file that --save asks for.
func (c *replayCommand) saveWithMeanings(w io.Writer, replayed harness.Replayed, result report.Result) error {
	if c.savePath == "" {
		return nil
	}
	if replayed.Runs == 0 {
		return fmt.Errorf("%s was not written, because no trial has run", c.savePath)
	}
	s := replayed.WithMeanings
	s.Target, s.Database = result.Target, string(result.Environment.Database)
	if err := scenario.Save(c.savePath, s); err != nil {
		return err
	}
	fmt.Fprintf(w, "saved as %s: %s\n", c.savePath, report.PrintableLine(cmp.Or(faults.FormatFaults(s.AllFaults()), "no fault")))
	fmt.Fprintf(w, "check that it fails while the bug is there: %s\n", c.commandLine(c.savePath))
	return nil
}
