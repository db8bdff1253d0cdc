package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

func (a *app) demo() *cobra.Command {
	var f flags
	var only []string
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "The main job on built-in targets: a reference passes, its mutants are caught",
		Long: `demo starts the servers and tests the polling outbox and its mutants, or those
built-in targets that --only names (outboxtest list has them), with one order. The
mutants come first, side by side. Each has one seeded bug, runs under a neutral name, and
must be caught by the property named for it; it is done at its first violation
that a replay confirms. Its row ends with the line that replays it. A reference
is swept in full, by all jobs, and must pass.

Exit status 0 says that everything came as expected.`,
		Example: `  outboxtest demo
  outboxtest demo --only polling,save-then-send
  outboxtest demo --only cdc,slot-made-anew
  outboxtest demo --json demo.json`,
		Args: args(cobra.NoArgs),
	}
	f.servers(cmd)
	f.machine(cmd)
	cmd.Flags().StringSliceVar(&only, "only", nil, "only these `TARGETS`, with commas between their names")
	cmd.RunE = a.does(func(cmd *cobra.Command, _ []string) (properties.Verdict, error) { return a.demonstrate(cmd, f, only) })
	return cmd
}

// demoOrders keeps the demonstration short: the sweep of one order
// is as full as that of the three of run, and has half as many cells.
const demoOrders = 1

func (a *app) demonstrate(cmd *cobra.Command, f flags, only []string) (properties.Verdict, error) {
	o, err := f.options(a, cmd)
	if err != nil {
		return "", err
	}
	list, err := choose(only, f.given.Broker)
	if err != nil {
		return "", err
	}
	out, err := a.output(f.json)
	if err != nil {
		return "", err
	}
	if err := report.WriteDemoHead(out.text, out.color); err != nil {
		return "", err
	}
	show := &showing{app: a, options: o, out: out, begin: time.Now(), results: make([]harness.Result, len(list))}
	err = a.session(cmd.Context(), o, func(s *harness.Session) error { return show.all(cmd.Context(), s, list) })
	if err != nil {
		return "", err
	}
	demo := report.Demo{Version: report.Version, Seconds: time.Since(show.begin).Seconds(), Targets: show.results}
	demo.Judge()
	return demo.Verdict, untold(report.WriteDemoSum(out.text, demo, out.color), out.object(demo))
}

// showing is a demonstration under way.
type showing struct {
	app     *app
	options harness.Options
	out     output
	begin   time.Time
	mu      sync.Mutex       // of the rows and the results
	results []harness.Result // in the order of the targets
}

// all tests the mutants side by side, and then one reference after another, which takes all
// jobs: a conviction comes within seconds, and an acquittal takes a whole sweep.
func (d *showing) all(ctx context.Context, s *harness.Session, list []builtin.Builtin) error {
	var mutants, references []int
	for i, b := range list {
		if b.Expected != "" {
			mutants = append(mutants, i)
		} else {
			references = append(references, i)
		}
	}
	crowd := newCrowd(d.app.meter.of("mutants"), len(mutants))
	err := s.SideBySide(ctx, len(mutants), func(ctx context.Context, part *harness.Session, i int) error {
		defer crowd.done()
		return d.one(ctx, part, list[mutants[i]], mutants[i], crowd.of(i))
	})
	for _, i := range references {
		if err == nil {
			err = d.one(ctx, s, list[i], i, d.app.meter.of(list[i].Name))
		}
	}
	return err
}

// one tests the i-th target and writes its row.
func (d *showing) one(ctx context.Context, s *harness.Session, b builtin.Builtin, i int, progress func(harness.Progress)) error {
	o := d.options
	o.Progress = progress
	result, err := demonstrateOne(ctx, s, b, o)
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	result.After = time.Since(d.begin).Seconds()
	d.results[i] = result
	d.app.meter.clear()
	return report.WriteDemoRow(d.out.text, result, d.out.color)
}

func demonstrateOne(ctx context.Context, s *harness.Session, b builtin.Builtin, o harness.Options) (harness.Result, error) {
	o.Orders = demoOrders
	if slices.Contains(b.Target.Claims, properties.PerCustomerOrder) {
		o.Orders = 2 // of one customer, or nothing can come in another order
	}
	o.StopAtFirst = b.Expected != ""
	result, err := s.Run(ctx, b.Target, o)
	if err != nil {
		return result, err
	}
	result.Expected = properties.Pass
	if b.Expected != "" {
		result.Expected, result.ExpectedProperty = properties.Fail, b.Expected
	}
	result.CaughtBy = report.CaughtBy(result)
	return result, nil
}

// demoFamily is what the demonstration shows unless it is asked for others.
const demoFamily = "polling"

// choose returns the built-in targets of these names, in the order of the list;
// when there are no names those of one family that are for the broker.
func choose(names []string, broker string) ([]builtin.Builtin, error) {
	all := builtin.All()
	if names == nil {
		return slices.DeleteFunc(all, func(b builtin.Builtin) bool {
			return !b.On(broker) || b.Brokers == nil && b.Family != demoFamily
		}), nil
	}
	wanted := map[string]bool{}
	for _, name := range names {
		name = strings.TrimSpace(name)
		if !slices.Contains(builtinNames(), name) {
			return nil, badInput("--only: %q is no built-in target; there are %s", name, strings.Join(builtinNames(), ", "))
		}
		wanted[name] = true
	}
	if len(wanted) == 0 {
		return nil, badInput("--only names no target; there are %s", strings.Join(builtinNames(), ", "))
	}
	return slices.DeleteFunc(all, func(b builtin.Builtin) bool { return !wanted[b.Name] }), nil
}
