package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/progress"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// demoCommand implements the subcommand "outboxtest demo".
type demoCommand struct {
	app             *cliApp
	serverFlags     serverFlags
	outputFlags     output.Flags
	onlyTargetNames []string
	isWhole         bool
}

func newDemoCommand(a *cliApp) *cobra.Command {
	c := &demoCommand{app: a}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Test built-in targets: a correct outbox passes, its broken copies are caught",
		Long: `demo starts the servers and tests built-in targets. By default these
are the polling outbox, its mutants, and one mutant of the shop, which has several
operations. MySQL and MariaDB add four mutants of their own.
--only chooses others from outboxtest list.

A mutant is a copy of a correct outbox with one bug. The mutants run first, in
parallel, under neutral names. Each mutant must violate the property that is listed
for it. Its test ends at the first violation that a replay reproduces, and its row
ends with the command for that replay.

A reference is a correct outbox. It must pass the plan of run --quick, or with --whole
a whole sweep.

Exit status 0 means that every target had the expected verdict.`,
		Example: `  outboxtest demo
  outboxtest demo --only polling,save-then-send
  outboxtest demo --only cdc,slot-made-anew
  outboxtest demo --database mariadb
  outboxtest demo --json demo.json`,
		Args: withUsageInArgsError(cobra.NoArgs),
		RunE: a.withVerdictRecording(c.run),
	}
	c.serverFlags.addToCommand(cmd)
	c.outputFlags.AddJSONFlag(cmd)
	cmd.Flags().StringSliceVar(&c.onlyTargetNames, "only", nil, "test only these `TARGETS`, with commas between their names")
	cmd.Flags().BoolVar(&c.isWhole, "whole", false, "give each reference a whole sweep with one order, in place of the quick plan")
	return cmd
}

func (c *demoCommand) run(cmd *cobra.Command, _ []string) (properties.Verdict, error) {
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return "", err
	}
	list, err := selectDemoTargets(c.onlyTargetNames, c.serverFlags.unvalidatedOptions.Broker, databaseKindOf(o.Database))
	if err != nil {
		return "", err
	}
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return "", err
	}
	if err := report.WriteDemoHeader(out.Text, out.Text.UseColor); err != nil {
		return "", err
	}
	d := &demoRun{progressMeter: c.app.progressMeter, options: o, isWhole: c.isWhole, textOutput: out.Text, startTime: time.Now(), targets: list, results: make([]harness.Result, len(list))}
	if err := c.app.withHarnessSession(cmd.Context(), o, func(s *harness.Session) error { return d.testAllTargets(cmd.Context(), s) }); err != nil {
		return "", err
	}
	demo := report.Demo{Version: report.Version, Seconds: time.Since(d.startTime).Seconds(), Targets: d.results}
	demo.Judge()
	return demo.Verdict, output.JoinWriteErrors(report.WriteDemoSummary(out.Text, demo, out.Text.UseColor), out.WriteJSON(demo))
}

// demoRun is the state of a running demo.
type demoRun struct {
	progressMeter *progress.Meter
	options       harness.Options
	isWhole       bool
	startTime     time.Time
	targets       []builtin.Builtin

	mu         sync.Mutex // guards textOutput and results
	textOutput output.Stream
	results    []harness.Result // one for each target
}

// testAllTargets first tests the mutants (outboxes with a deliberate bug) in parallel. It then tests the
// references (correct outboxes) one by one. A mutant fails within seconds. A reference needs all of its cells, so
// each reference gets all parallel jobs for itself.
func (d *demoRun) testAllTargets(ctx context.Context, s *harness.Session) error {
	var mutants, references []int
	for i, b := range d.targets {
		if b.ExpectedViolation != "" {
			mutants = append(mutants, i)
		} else {
			references = append(references, i)
		}
	}
	group := progress.NewGroup(d.progressMeter.CallbackForTarget("mutants"), len(mutants))
	err := s.SideBySide(ctx, len(mutants), func(ctx context.Context, part *harness.Session, i int) error {
		defer group.CountFinishedTarget()
		return d.testTarget(ctx, part, mutants[i], group.CallbackForTarget(i))
	})
	for _, i := range references {
		if err == nil {
			err = d.testTarget(ctx, s, i, d.progressMeter.CallbackForTarget(d.targets[i].Name))
		}
	}
	return err
}

// ordersPerDemoTrial is 1 to keep the demo short. A sweep with one order is as thorough as a sweep with three
// orders, and has half as many cells.
const ordersPerDemoTrial = 1

// testTarget tests the i-th target and prints that target's row of the demo's table.
func (d *demoRun) testTarget(ctx context.Context, s *harness.Session, i int, showProgress func(harness.Progress)) error {
	b, o := d.targets[i], d.options
	o.Progress, o.Orders, o.StopAtFirst = showProgress, ordersPerDemoTrial, b.ExpectedViolation != ""
	o.Replays, o.SkipShrinking = 1, true // a row shows only that a replay has reproduced the violation
	if b.Incident != "" {
		o.Incidents, o.OnlyIncidents, o.Orders = true, []string{b.Incident}, 0
	} else if b.ExpectedViolation == "" && !d.isWhole || b.ExpectedViolation != "" && len(b.Target.Operations) > 0 { // the quick plan comes to the operations sooner
		o.Quick, o.Orders = true, 0
	} else if slices.Contains(b.Target.Claims, properties.PerCustomerOrder) {
		o.Orders = 2 // a test of event ordering needs two events of one customer
	}
	result, err := runDemoTarget(ctx, s, demoTargetOf(b), o)
	if err != nil {
		return err
	}
	result.Expected, result.ExpectedProperty = expectedVerdict(b), b.ExpectedViolation
	result.CaughtBy = report.CaughtBy(result)
	d.mu.Lock()
	defer d.mu.Unlock()
	result.After = time.Since(d.startTime).Seconds()
	d.results[i] = result
	d.progressMeter.ClearStatusLine()
	return report.WriteDemoRow(d.textOutput, result, d.textOutput.UseColor)
}

// demoTargetOf returns the target as the demo tests it. A mutant that sends during a request also fails that request in an outage of
// the broker. Its test would end there, before it shows the listed bug, so it does not inherit the reference's claim about outages.
func demoTargetOf(b builtin.Builtin) targets.Target {
	t := b.OnFastestClock()
	if b.ExpectedViolation != "" && b.ExpectedViolation != properties.WritesSurviveBrokerOutages {
		t.Claims = lists.Keep(t.Claims, func(claim string) bool { return claim != properties.WritesSurviveBrokerOutages })
	}
	return t
}

// runDemoTarget gives a mutant the fault-free runs of the quick plan first. That plan begins with its slowest cells, and a mutant has
// only one job.
func runDemoTarget(ctx context.Context, s *harness.Session, t targets.Target, o harness.Options) (harness.Result, error) {
	if o.Quick && o.StopAtFirst {
		faultFree := o
		faultFree.SkipSweep = true
		if result, err := s.Run(ctx, t, faultFree); err != nil || result.Verdict == properties.Fail {
			return result, err
		}
	}
	return s.Run(ctx, t, o)
}

// defaultDemoTargetFamily selects the group of built-in targets that the demo tests by default: the polling
// outboxes.
const defaultDemoTargetFamily = "polling"

// These are the mutants of other references that the demo tests by default: one has several operations, and one reads the binary log.
const (
	defaultDemoShopMutant   = "event-for-each-retry"
	defaultDemoBinlogMutant = "position-before-publish"
)

// databaseKindOf returns the kind of database that a value of --database chooses. It is empty if the value names none.
func databaseKindOf(flag string) databases.Kind {
	if scheme, _, isURL := strings.Cut(flag, "://"); isURL {
		d, _ := databases.OfScheme(scheme)
		return d.Kind
	}
	_, kind := session.SourceAndKind(flag, databases.Kinds())
	return databases.Kind(kind)
}

// selectDemoTargets returns the built-in targets with the given names, in the order of the
// built-in list. Without names it returns the default targets for the broker and the database.
func selectDemoTargets(names []string, broker string, database databases.Kind) ([]builtin.Builtin, error) {
	all := builtin.All()
	if names == nil {
		return slices.DeleteFunc(all, func(b builtin.Builtin) bool {
			isDefault := b.Brokers != nil || b.ReferenceName == defaultDemoTargetFamily || b.Name == defaultDemoShopMutant || b.Name == defaultDemoBinlogMutant
			return !isDefault || b.Incident != "" || !b.SupportsBroker(broker) || !b.SupportsDatabase(database)
		}), nil
	}
	wanted := map[string]bool{}
	for _, name := range names {
		name = strings.TrimSpace(name)
		b, ok := builtin.Find(name)
		if !ok {
			return nil, exit.BadInput("--only: %q is not a built-in target; choose from %s", name, joinBuiltinNames())
		}
		if database != "" && !b.SupportsDatabase(database) {
			return nil, exit.BadInput("--only: %s needs %s, but --database chooses %s: leave that flag out, or choose another target from outboxtest list",
				name, strings.Join(b.Databases(), " or "), database)
		}
		wanted[name] = true
	}
	if len(wanted) == 0 {
		return nil, exit.BadInput("--only names no target; choose from %s", joinBuiltinNames())
	}
	return slices.DeleteFunc(all, func(b builtin.Builtin) bool { return !wanted[b.Name] }), nil
}
