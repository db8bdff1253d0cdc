package main

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// runCommand implements the subcommand "outboxtest run".
type runCommand struct {
	app            *cliApp
	serverFlags    serverFlags
	outputFlags    output.Flags
	faultNames     []string
	shardFlagValue string
	isSweepEnabled bool
}

func newRunCommand(a *cliApp) *cobra.Command { return (&runCommand{app: a}).command() }

// command returns the subcommand, whose flags are stored in c.
func (c *runCommand) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "run TARGET",
		Short: "Test a target with a fault at every point",
		Long: `run first records fault-free runs of a target. Then it repeats those runs, injects
a fault at every point that they show, and judges each trial. This is the sweep,
and one fault at one point is a cell. run replays a violation before it reports
it. The report shows each bug once, with its fix and a file that replays it.
DIR/report.html (see --out) and --evidence add the timelines and the evidence.

--quick replaces the whole sweep with a small fixed plan (docs/guides/quick.md). Use it
for every pull request, and run the whole sweep at night.

The verdict is unknown if a fault did not fire, or if --budget ran out before all
cells were tried. With --partial-ok, the second reason alone does not fail a
pipeline. DIR/coverage.txt (see --out) shows every cell, and docs/internals/coverage.md
explains the cells. --shard I/N runs one part of the cells, which is the same part
on every machine. outboxtest merge joins the parts.

TARGET is the path of a manifest (docs/reference/manifest.md), or the name of a built-in
target (outboxtest list).`,
		Example: `  outboxtest run outbox.yaml --quick
  outboxtest run outbox.yaml
  outboxtest run save-then-send --json result.json
  outboxtest run outbox.yaml --faults kill --points 'relay.0/postgres "commit"'
  outboxtest run outbox.yaml --quick --route 'POST /orders'
  outboxtest run outbox.yaml --budget 10m --partial-ok
  outboxtest run outbox.yaml --shard 1/4 --out shard-1
  outboxtest run outbox.yaml --explore 5m
  outboxtest run polling --sweep=false --explore-trials 1000 --seed 1`,
		Args: withUsageInArgsError(cobra.ExactArgs(1)),
		RunE: c.app.withVerdictRecording(c.run),
	}
	c.addFlags(cmd)
	return cmd
}

// addFlags adds the flags of a run, which are stored in c.
func (c *runCommand) addFlags(cmd *cobra.Command) {
	c.serverFlags.addToCommand(cmd)
	c.outputFlags.AddCIFlags(cmd)
	set, o := cmd.Flags(), &c.serverFlags.unvalidatedOptions
	sweptFaults := faultNamesWhere(func(t faults.Traits) bool { return t.ActsOn != faults.AServer })
	defaultFaults := faultNamesWhere(func(t faults.Traits) bool { return t.Default })
	set.BoolVar(&o.Quick, "quick", false, "try a small fixed plan of kills, cuts and refusals in place of the whole sweep, for a pull request; the report says what it left out")
	set.IntVar(&o.Orders, "orders", 3, "place `N` orders in each recorded run, at most 1000")
	set.StringSliceVar(&c.faultNames, "faults", defaultFaults, "inject these `KINDS` of fault: "+strings.Join(sweptFaults, ", "))
	set.StringVar(&o.Points, "points", "", "sweep only the points that contain `TEXT`, such as relay.0/broker; second faults are then injected only with --depth 2")
	set.StringVar(&o.Route, "route", "", "test only the route `NAME`, such as 'POST /orders', as the manifest or a report names it")
	set.IntVar(&o.Depth, "depth", harness.DepthLikely, "inject faults to depth `N`: 1 is one fault per trial; 2 adds a second fault while the target recovers from any first fault; 0 adds a second fault only where it is most likely to find a bug")
	set.IntVar(&o.Chain, "chain", 0, "boot the service anew after `N` cells (default: no limit); 1 boots it for each cell")
	set.DurationVar(&o.Budget, "budget", 0, "end the sweep after `DURATION`, such as 10m, counted from the end of the build, unless an event is overdue; the cells most likely to find a bug run first, and untried cells make the verdict unknown")
	set.StringVar(&c.shardFlagValue, "shard", "", "run only part `I/N` of the cells, such as 1/4; outboxtest merge joins the parts")
	set.DurationVar(&o.Explore, "explore", 0, "after the sweep, try random scenarios for `DURATION`, such as 5m")
	set.IntVar(&o.ExploreTrials, "explore-trials", 0, "try at most `N` random scenarios; without --explore, try exactly N")
	set.Uint64Var(&o.Seed, "seed", 0, "generate the random scenarios from seed `N` (default: a new seed, which the report shows)")
	set.BoolVar(&o.StopAtFirst, "stop-at-first", false, "end the run at the first violation that a replay reproduces; other violations found until then are not shrunk")
	set.IntVar(&o.Replays, "replays", 0, "replay a violation `N` times before reporting it, at most 1000 (default: 3 times, or once with --quick, for a warning, or if another violation of the same property was reproduced every time)")
	set.BoolVar(&c.isSweepEnabled, "sweep", true, "sweep the points; --sweep=false runs only the fault-free runs and random scenarios, and needs --explore or --explore-trials")
}

// faultNamesWhere returns the name of each kind of fault for which matches returns true.
func faultNamesWhere(matches func(faults.Traits) bool) (names []string) {
	for _, kind := range faults.KindsWhere(matches) {
		names = append(names, string(kind))
	}
	return names
}

func (c *runCommand) run(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	o, err := c.harnessOptions(cmd)
	if err != nil {
		return "", err
	}
	target, err := c.app.findTarget(args[0])
	if err != nil {
		return "", err
	}
	return c.runAndReport(cmd.Context(), target, o, func(use func(*harness.Session) error) error {
		return c.app.withHarnessSession(cmd.Context(), o.For(target), use)
	})
}

// runAndReport tests the target in the session that withSession provides, and writes the result.
func (c *runCommand) runAndReport(ctx context.Context, target targets.Target, o harness.Options, withSession func(use func(*harness.Session) error) error) (properties.Verdict, error) {
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return "", err
	}
	if err := output.RemoveOldResult(o.Out); err != nil {
		return "", err
	}
	o.Progress, o.ProveOverdue = c.app.progressMeter.CallbackForTarget(target.Ref), c.outputFlags.KnownFailures.File != ""
	var result harness.Result
	err = withSession(func(s *harness.Session) error {
		session.Of(session.Handle(*s)).WarnsOfRealClock = true
		result, err = s.Run(ctx, target, o)
		return err
	})
	if err != nil && !hasPartialResult(result, err) {
		return "", err
	}
	// Report the partial result even if the run was interrupted or ended with an error.
	verdict, writeErr := parallel.AbandonAfter(ctx, reportGrace, func() (properties.Verdict, error) { return out.WriteResult(o.Out, result) })
	if err == nil {
		return verdict, writeErr
	}
	return result.Verdict, errors.Join(err, writeErr)
}

// hasPartialResult reports whether a run that ended with err has a result to report. If err is a bad-input error,
// the result is reported only if it contains a violation.
func hasPartialResult(r harness.Result, err error) bool {
	return len(r.Properties) > 0 && (r.Verdict == properties.Fail || !errors.As(err, new(*harness.InputError)))
}

// harnessOptions checks the flags and turns them into options for the harness.
func (c *runCommand) harnessOptions(cmd *cobra.Command) (harness.Options, error) {
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return o, err
	}
	if err := errors.Join(
		checkOrderCount(o.Orders),
		checkFlagInRange("--replays", o.Replays, 0, maxReplaysFlagValue, replayCostHint),
		checkFlagInRange("--explore-trials", o.ExploreTrials, 0, math.MaxInt, ""),
	); err != nil {
		return o, err
	}
	isSet := cmd.Flags().Changed
	switch {
	case o.Chain < 0 || o.Chain == 0 && isSet("chain"):
		return o, exit.BadInput("--chain %d: give a number of at least 1", o.Chain)
	case o.Depth < harness.DepthLikely || o.Depth > harness.DepthPairs:
		return o, exit.BadInput("--depth %d: give 0, 1 or 2", o.Depth)
	case o.Budget < 0 || o.Budget == 0 && isSet("budget"):
		return o, exit.BadInput("--budget %v: give a duration, such as 10m, or leave the flag out for no limit", o.Budget)
	case isSet("shard"):
		if o.Shard, err = harness.ParseShard(c.shardFlagValue); err != nil {
			return o, exit.BadInput("--shard: %v", err)
		}
	}
	switch {
	case o.StopAtFirst && c.outputFlags.KnownFailures.File != "":
		return o, exit.BadInput("--stop-at-first could end the run at a violation that --known lists: leave one of them out")
	case o.Route == "" && isSet("route"): // an unset variable in a script
		return o, exit.BadInput("--route names no route: give one such as 'POST /orders', or leave the flag out")
	case o.Explore < 0:
		return o, exit.BadInput("--explore %v: give a duration that is not negative, such as 5m", o.Explore)
	case len(c.faultNames) == 0:
		return o, exit.BadInput("--faults names no fault: use the faults that outboxtest list shows, with commas between them")
	}
	for _, name := range c.faultNames {
		kind := faults.Kind(strings.TrimSpace(name))
		if err := kind.Validate(); err != nil {
			return o, exit.BadInput("--faults %s: %v, with commas between them", strings.Join(c.faultNames, ","), err)
		}
		if isSet("faults") { // the default list does not ask for silence by name
			o.Faults = append(o.Faults, kind)
		}
	}
	if o.SkipSweep = !c.isSweepEnabled; c.isSweepEnabled {
		return o, nil
	}
	sweepFlags := []string{"quick", "faults", "points", "depth", "chain", "budget"}
	if i := slices.IndexFunc(sweepFlags, isSet); i >= 0 {
		return o, exit.BadInput("--%s applies to the sweep, but --sweep=false turns the sweep off: leave one of them out", sweepFlags[i])
	}
	if o.Explore == 0 && o.ExploreTrials == 0 {
		return o, exit.BadInput("--sweep=false leaves nothing to do: add --explore 5m or --explore-trials 1000, or leave the flag out")
	}
	return o, nil
}

// These constants limit the flags --orders, --replays and --times. A larger value is probably a typo.
const (
	maxOrdersFlagValue  = 1000
	maxReplaysFlagValue = 1000
	maxTimesFlagValue   = 10000

	replayCostHint = "each replay is a separate trial and takes about a second"
)

func checkOrderCount(n int) error {
	return checkFlagInRange("--orders", n, 1, maxOrdersFlagValue, "each order adds cells to the sweep, and three orders find as much as more would")
}

// checkFlagInRange checks that a flag's value is between minimum and maximum. The argument hint is a text for the
// error message that explains the maximum.
func checkFlagInRange(flag string, value, minimum, maximum int, hint string) error {
	switch {
	case value < minimum:
		return exit.BadInput("%s %d: give a number of at least %d", flag, value, minimum)
	case value > maximum:
		return exit.BadInput("%s %d: at most %d: %s", flag, value, maximum, hint)
	}
	return nil
}
