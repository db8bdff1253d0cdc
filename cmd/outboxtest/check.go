package main

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// checkCommand implements the subcommand "outboxtest check".
type checkCommand struct {
	app          *cliApp
	evidenceFlag output.Evidence
}

func newCheckCommand(a *cliApp) *cobra.Command {
	c := &checkCommand{app: a}
	cmd := &cobra.Command{
		Use:   "check HISTORY...",
		Short: "Judge recorded histories again, without servers",
		Long: `check reads the histories (.jsonl) that trials wrote, and prints the verdict of
each property with its evidence. It needs no server and no target. With several
files, the worst verdict decides the exit status.

HISTORY is a file, or - for standard input.`,
		Example: `  outboxtest check .outboxtest/failures/save-then-send-no-lost-event-1.jsonl
  outboxtest check .outboxtest/failures/*.jsonl`,
		Args: withUsageInArgsError(cobra.MinimumNArgs(1)),
		RunE: a.withVerdictRecording(endingAtInterrupt(c.run)),
	}
	c.evidenceFlag.AddFlag(cmd)
	return cmd
}

func (c *checkCommand) run(_ *cobra.Command, paths []string) (properties.Verdict, error) {
	worst := properties.Pass
	for _, path := range paths {
		history, err := readHistory(path, c.app.stdin)
		if err != nil {
			return "", err
		}
		j := properties.Judge(history)
		worst = worst.Worse(j.Verdict)
		var b bytes.Buffer
		fmt.Fprintf(&b, "%s: %s%s\n", path, j.Verdict, report.JudgementDetails(j))
		c.evidenceFlag.PrintJudgement(&b, j, history)
		output.PrintLines(&b, report.NoteLines(j.Notes))
		if _, err := c.app.stdout.Write(b.Bytes()); err != nil {
			return "", fmt.Errorf("write the verdict: %w", err)
		}
	}
	return worst, nil
}

// readHistory reads the file at path, or stdin if path is "-".
func readHistory(path string, stdin io.Reader) ([]properties.Event, error) {
	in := stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, exit.BadInput("read a history: %v", err)
		}
		defer file.Close()
		in = file
	}
	history, err := properties.Read(in)
	if err != nil {
		return nil, exit.BadInput("%s: %v", path, err)
	}
	return history, nil
}
