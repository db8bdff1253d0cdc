package main

import (
	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// mergeCommand implements the subcommand "outboxtest merge".
type mergeCommand struct {
	app         *cliApp
	outputFlags output.Flags
	outDir      string
}

func newMergeCommand(a *cliApp) *cobra.Command {
	c := &mergeCommand{app: a}
	cmd := &cobra.Command{
		Use:   "merge PATH...",
		Short: "Join the results of shards",
		Long: `merge joins the results of the shards of one run (run --shard I/N). The joined
result has every cell, every violation, one verdict and one exit status. merge
needs no server.

Give each of the N shards exactly once. All shards must have the same target, flags
and version of outboxtest. Otherwise a cell may be missing, so the verdict is
unknown and the report says why. A violation in any shard fails the joined result.

PATH is the --out folder of a shard, or its --json file.`,
		Example: `  outboxtest run outbox.yaml --shard 1/2 --out shard-1    on one machine
  outboxtest run outbox.yaml --shard 2/2 --out shard-2    on another
  outboxtest merge shard-1 shard-2
  outboxtest merge shard-* --json whole.json --out whole`,
		Args: withUsageInArgsError(cobra.MinimumNArgs(1)),
		RunE: a.withVerdictRecording(endingAtInterrupt(c.run)),
	}
	c.outputFlags.AddCIFlags(cmd)
	cmd.Flags().StringVar(&c.outDir, "out", "", "write the joined "+report.ResultFile+", "+report.CoverageFile+" and "+report.HTMLFile+" to `DIR` (default: do not write them)")
	return cmd
}

func (c *mergeCommand) run(_ *cobra.Command, paths []string) (properties.Verdict, error) {
	if c.outDir != "" {
		if err := output.CheckOutFolder(c.outDir); err != nil {
			return "", err
		}
	}
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return "", err
	}
	shards := make([]report.Result, len(paths))
	for i, path := range paths {
		if shards[i], err = report.ReadFile(path); err != nil {
			return "", exit.BadInput("%v", err)
		}
	}
	result, err := report.Merge(shards, paths)
	if err != nil {
		return "", exit.BadInput("%v", err)
	}
	return out.WriteResult(c.outDir, result)
}
