package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// replayCommand implements the subcommand "outboxtest replay". In this code, the variable source holds the
// subcommand's argument. That argument is either the path of a scenario file, or faults written directly on the
// command line.
type replayCommand struct {
	app            *cliApp
	serverFlags    serverFlags
	outputFlags    output.Flags
	replayCount    int
	targetOverride string
	savePath       string
	// These fields complete the scenario when the faults are written directly on the command line.
	orderCount       int
	runFlagValue     string
	countsOnlyEvents bool
}

func newReplayCommand(a *cliApp) *cobra.Command {
	c := &replayCommand{app: a}
	cmd := &cobra.Command{
		Use:   "replay SCENARIO|FOLDER",
		Short: "Run a scenario again, from a file, a folder of files or one line",
		Long: `replay runs one scenario, once or many times, and judges each trial. Exit
status 1 means that at least one trial failed.

SCENARIO is a file that a run wrote, or that you wrote (docs/reference/scenario.md). The file
names its target. --target tries the scenario on another target. If SCENARIO is a
folder, replay runs each .yaml file in it, and the worst verdict counts.

SCENARIO can also be a fault on one line, as a report prints it. Put "; then "
between several faults, and name the target with --target. replay then places the
same orders as a recorded run of outboxtest run.`,
		Example: `  outboxtest replay .outboxtest/failures/save-then-send-no-lost-event-1.yaml
  outboxtest replay regressions/
  outboxtest replay late-commit.yaml --times 20
  outboxtest replay late-commit.yaml --target outbox.yaml
  outboxtest replay 'kill at app.0/postgres "commit" #1 unanswered' --target save-then-send`,
		Args: withUsageInArgsError(cobra.ExactArgs(1)),
		RunE: a.withVerdictRecording(c.run),
	}
	c.serverFlags.addToCommand(cmd)
	c.outputFlags.AddReportFlags(cmd)
	set := cmd.Flags()
	set.IntVar(&c.replayCount, "times", 1, "run the scenario `N` times, at most 10000")
	set.StringVar(&c.targetOverride, "target", "", "run the scenario on `TARGET`, a built-in target or the path of a manifest, instead of the target in the file")
	set.BoolVar(&c.serverFlags.unvalidatedOptions.AllowWarnings, "allow-warnings", false, "report a stall on a silent connection as a warning, as run does, unless the target claims survives-silent-connections")
	set.BoolVar(&c.serverFlags.unvalidatedOptions.Shrink, "shrink", false, "if a trial fails, search for a smaller scenario that fails too, and save it in the folder failures of --out")
	set.StringVar(&c.savePath, "save", "", "write the scenario to the new file `FILE`, with points that name the transaction and the order that they are meant for")
	set.BoolVar(&c.countsOnlyEvents, "count-only-events", false, "number the publishes as a run does, without the messages that event.when leaves out, if SCENARIO is one line")
	set.IntVar(&c.orderCount, "orders", 3, "place `N` orders, if SCENARIO is one line")
	set.StringVar(&c.runFlagValue, "run", plan.RunStepwise, "place the orders as the recorded run `NAME` does, if SCENARIO is one line: "+strings.Join(validRunFlagValues(), ", ")+", or one such as 'route POST /orders'")
	return cmd
}

// validRunFlagValues returns the valid values of --run. Each value names a workload: stepwise, replicas, batch, or
// one of the special workloads in [plan.Catalogue].
func validRunFlagValues() []string {
	names := []string{plan.RunStepwise, plan.RunReplicas, plan.RunBatch}
	for _, row := range plan.Catalogue() {
		if row.Workload != nil {
			names = append(names, row.Name)
		}
	}
	return names
}

func (c *replayCommand) run(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return "", err
	}
	if err := errors.Join(checkFlagInRange("--times", c.replayCount, 1, maxTimesFlagValue, replayCostHint), checkOrderCount(c.orderCount)); err != nil {
		return "", err
	}
	o.Orders = c.orderCount
	inputs, err := c.loadInputs(cmd, args[0], o)
	if err != nil {
		return "", err
	}
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return "", err
	}
	// Run no more parallel jobs than there are replays, because extra jobs would start servers that stay idle.
	if o.Jobs = min(o.Jobs, c.replayCount); c.replayCount == 1 {
		o.Jobs = 1
	}
	if isFolder(args[0]) {
		return c.replayFolder(cmd.Context(), args[0], inputs, o, out)
	}
	var done finishedReplay
	err = c.app.withHarnessSession(cmd.Context(), o.For(inputs[0].targetOfServers()), func(s *harness.Session) (err error) {
		done, err = c.replay(cmd.Context(), s, inputs[0], o, out)
		return err
	})
	if err != nil {
		return "", err
	}
	return done.result.Verdict, output.JoinWriteErrors(done.writeErr, out.WriteJSON(done.saved), out.WriteReports(done.result))
}

// replayInput is one scenario with the target to replay it on.
type replayInput struct {
	source   string
	target   targets.Target
	scenario scenario.Scenario
	// differences is what the servers of its replay have lacked.
	differences []string
}

// targetOfServers returns the target with the database that the scenario asks for.
func (in replayInput) targetOfServers() targets.Target {
	target := in.target
	target.Database.Kind = cmp.Or(in.scenario.Database, target.Database.Kind)
	return target
}

// loadInputs reads every scenario that the argument names, so that a mistake shows before the first server starts.
func (c *replayCommand) loadInputs(cmd *cobra.Command, argument string, o harness.Options) (inputs []replayInput, err error) {
	sources, err := scenarioSources(argument)
	if err := cmp.Or(err, c.checkSavePath(argument)); err != nil {
		return nil, err
	}
	for _, source := range sources {
		target, sc, err := c.loadScenario(cmd, source, o)
		if err != nil {
			return nil, err
		}
		inputs = append(inputs, replayInput{source: source, target: target, scenario: sc})
	}
	return inputs, nil
}

// finishedReplay is a replay that has a verdict.
type finishedReplay struct {
	saved    savedReplay
	result   report.Result
	writeErr error
}

// replay executes one scenario, and prints its report.
func (c *replayCommand) replay(ctx context.Context, s *harness.Session, in replayInput, o harness.Options, out output.Output) (finishedReplay, error) {
	o.Progress = c.app.progressMeter.CallbackForTarget(cmp.Or(c.targetOverride, in.scenario.Target))
	o.KeepLogs = replayOutputPath(o.Out, in.source, ".logs")
	start := time.Now()
	replayed, err := s.Replay(ctx, in.target, in.scenario, c.replayCount, o)
	if c.app.progressMeter.ClearStatusLine(); err != nil {
		return finishedReplay{}, err
	}
	if replayed.IsStepGone && !isFaultTextRatherThanPath(in.source) && c.savePath == "" {
		return c.testNewSteps(ctx, s, in, o, out)
	}
	in.differences = session.Of(session.Handle(*s)).Stacks[0].Differences()
	return parallel.AbandonAfter(ctx, reportGrace, func() (finishedReplay, error) {
		return c.writeReplay(out, o.Out, in, replayed, time.Since(start)), nil
	})
}

// writeReplay saves the histories and the HTML report of a replay in dir, and prints its report.
func (c *replayCommand) writeReplay(out output.Output, dir string, in replayInput, replayed harness.Replayed, elapsed time.Duration) finishedReplay {
	source, sc := in.source, in.scenario
	targetName := cmp.Or(c.targetOverride, sc.Target)
	saved, saveErr := saveReplay(dir, source, replayed)
	title := source
	if isFaultTextRatherThanPath(source) {
		title = faults.FormatFaults(sc.Faults)
	}
	result := saved.toResult(targetName, c.commandLine(source), sc, elapsed)
	report.SetUnjudgedProcesses(&result, in.target.Manifest, replayed.History)
	result.NotReproduced = append(manifest.NotReproduced(in.target, ""), in.differences...)
	var page string
	if saved.HistoryFile != "" && saveErr == nil {
		page, saveErr = output.SavePage(replayOutputPath(dir, source, ".html"), result)
	}
	var b bytes.Buffer
	fmt.Fprintln(&b, report.VerdictLine(result.Verdict, fmt.Sprintf("%s on %s: %s", title, targetName, formatVerdictCounts(replayed)), out.Text.UseColor))
	c.printMisses(&b, source, replayed)
	if c.outputFlags.Evidence.IsWanted() {
		saved.printEvidence(&b, c.outputFlags.Evidence)
		output.PrintLines(&b, append(report.PathLines(result), report.LeftOutLines(result)...))
	} else {
		saved.printScreen(&b, result, page, out.Text.UseColor)
	}
	for _, path := range replayed.Shrunk {
		fmt.Fprintf(&b, "a smaller scenario fails too: %s\n", path)
	}
	if c.serverFlags.unvalidatedOptions.Shrink && replayed.Failed > 0 && len(replayed.Shrunk) == 0 {
		fmt.Fprintln(&b, "no smaller scenario was found")
	}
	rewriteErr := c.saveWithMeanings(&b, replayed, result)
	_, printErr := fmt.Fprint(out.Text, databases.Of(result.Environment.Database).Spell(b.String()))
	return finishedReplay{saved, result, errors.Join(saveErr, rewriteErr, printErr)}
}

// loadScenario returns the scenario to replay, and the target to replay it on.
func (c *replayCommand) loadScenario(cmd *cobra.Command, source string, o harness.Options) (target targets.Target, sc scenario.Scenario, err error) {
	if isFaultTextRatherThanPath(source) {
		if _, err := faults.ParseFaults(source); err != nil {
			return target, sc, exit.BadInput("%v", err)
		}
		if c.targetOverride == "" {
			return target, sc, exit.BadInput("a fault on one line names no target: add --target NAME")
		}
		if target, err = c.app.findTarget(c.targetOverride); err != nil {
			return target, sc, err
		}
		sc, err = harness.OneLine(target, source, c.runFlagValue, o)
		sc.CountOnlyEvents = c.countsOnlyEvents
		return target, sc, err
	}
	for _, flag := range []string{"orders", "run", "count-only-events"} {
		if cmd.Flags().Changed(flag) {
			return target, sc, exit.BadInput("--%s is for a fault on one line, and %s is a file with its own workload: leave the flag out", flag, source)
		}
	}
	if sc, err = scenario.Load(source); err != nil {
		return target, sc, cmp.Or(errIfIncidentFile(source), errIfManifest(source), exit.BadInput("%v", err))
	}
	name := cmp.Or(c.targetOverride, sc.Target)
	if name == "" {
		return target, sc, exit.BadInput("%s names no target: add a line target: NAME to it, or give --target NAME", source)
	}
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) && c.targetOverride == "" && looksLikePath(name) {
		return target, sc, exit.BadInput("%s names the manifest %s, which does not exist; if the scenario was moved, give --target MANIFEST or correct its key target", source, name)
	}
	target, err = c.app.findTarget(name)
	return target, sc, err
}

// isFaultTextRatherThanPath reports whether source is a fault written directly on the command line, and not a file path. A
// text counts as a fault if its first word is a fault's name. A text with spaces and no YAML extension also counts
// as a fault, so that a misspelt fault is not mistaken for a file path. The name of an existing file never counts
// as a fault.
func isFaultTextRatherThanPath(source string) bool {
	words := strings.Fields(source)
	if len(words) == 0 {
		return false
	}
	switch ext := filepath.Ext(source); {
	case faults.Kind(words[0]).Validate() == nil:
	case len(words) == 1, ext == ".yaml", ext == ".yml":
		return false
	}
	_, err := os.Stat(source)
	return err != nil
}
