package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// doctorCommand implements the subcommand "outboxtest doctor".
type doctorCommand struct {
	app                 *cliApp
	serverFlags         serverFlags
	outputFlags         output.Flags
	onlyRemoveLeftovers bool
}

func newDoctorCommand(a *cliApp) *cobra.Command {
	c := &doctorCommand{app: a}
	cmd := &cobra.Command{
		Use:   "doctor [TARGET]",
		Short: "Check that the servers start and that a manifest works",
		Long: `doctor starts the servers that a run would use. It prints which servers they are,
or what is missing.

Then it tries TARGET step by step, without any fault. It checks that:
  - the build and the schema work, and the app starts;
  - one order is placed and seen as committed;
  - the relay starts, and one event reaches the broker and can be read;
  - each consumer applies the event;
  - all connections go through the proxies.
If TARGET has routes, it repeats each of them in place of the order, and prints its hops.
It stops at the first step that fails, and says how to fix it.

Next it does the fault-free runs. A sweep can only test what these runs show. Last,
it prints how fast the target is, how long "run --quick" and a whole sweep will take,
and which settings to lower. For a role on a JVM, it measures whether the usual flags
for a quick start help. Without TARGET, doctor uses a built-in reference.

With --clean, doctor only cleans up. If a run and its guard process are both killed,
they leave processes, folders, containers, networks and images. --clean removes them.`,
		Example: `  outboxtest doctor
  outboxtest doctor outbox.yaml
  outboxtest doctor --database mariadb
  outboxtest doctor --database postgres://me:secret@localhost:5432/postgres
  outboxtest doctor --clean`,
		Args: withUsageInArgsError(cobra.MaximumNArgs(1)),
		RunE: a.withVerdictRecording(c.run),
	}
	c.serverFlags.addToCommand(cmd)
	c.outputFlags.AddJSONFlag(cmd)
	cmd.Flags().BoolVar(&c.onlyRemoveLeftovers, "clean", false, "only remove the processes, folders and containers that killed runs left behind")
	return cmd
}

func (c *doctorCommand) run(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	if c.onlyRemoveLeftovers {
		if len(args) > 0 || cmd.Flags().Changed("json") {
			return "", exit.BadInput("doctor --clean only removes what killed runs left behind: leave out the target and --json")
		}
		return properties.Pass, removeLeftoversOfKilledRuns(cmd.Context(), labeledLinePrinter{c.app.stdout})
	}
	found, err := c.examineTarget(cmd, cmd.Flags().Arg(0))
	return found.Verdict(), err
}

// examineTarget tries a target step by step and prints the result of each step. An error in a step counts as a
// mistake in the target. In that case examineTarget returns a bad-input error and the results of the steps so far.
func (c *doctorCommand) examineTarget(cmd *cobra.Command, targetName string) (found harness.Examination, err error) {
	o, err := c.serverFlags.harnessOptions(c.app, cmd)
	if err != nil {
		return found, err
	}
	out, err := c.outputFlags.Open(c.app.stdout, c.app.stderr)
	if err != nil {
		return found, err
	}
	notes := labeledLinePrinter{out.Text}
	notes.printLabeledLine("harness", "%s, %s/%s, %d processors", version(), runtime.GOOS, runtime.GOARCH, runtime.NumCPU())
	if targetName == "" {
		targetName = builtin.All()[0].Name // the first built-in target is a correct outbox, so it is known to pass
		notes.printLabeledLine("target", "%s, built in: name your own target to check that instead", targetName)
	}
	target, err := c.app.findTarget(targetName)
	if problems, ok := errors.AsType[targets.Problems](err); ok {
		step := invalidManifestStep(problems)
		notes.printStep(step)
		err = errors.Join(err, out.WriteJSON(newDoctorJSON(targetName, harness.Examination{Steps: []diagnosis.Step{step}})))
	}
	if err != nil {
		return found, err
	}
	if names := manifest.UnappliedSystemSettings(target); len(names) > 0 {
		notes.printLabeledLine("left out", "what the schema files set for the whole server, which is %s: set what your service depends on in the manifest's database.settings", strings.Join(names, ", "))
	}
	o.Progress = c.app.progressMeter.CallbackForTarget(target.Ref)
	sessionOptions := o
	sessionOptions.Jobs = cmp.Or(o.Jobs, 1) // parallel trials would disturb the measurements
	err = c.app.withHarnessSession(cmd.Context(), sessionOptions.For(target), func(s *harness.Session) error {
		found, err = s.Examine(cmd.Context(), target, o, func(step diagnosis.Step) {
			c.app.progressMeter.ClearStatusLine()
			notes.printStep(step)
			if step.Name == diagnosis.Links && step.State == diagnosis.OK {
				notes.printLabeledLine("next", "the fault-free runs, which measure how fast the target is")
			}
		})
		return err
	})
	if err != nil {
		return found, err
	}
	notes.printSummary(target.Ref, found)
	if _, err := os.Stat(usualManifestName); err == nil && cmd.Flags().NArg() == 0 {
		notes.printLineToPaste("next", "your own manifest is not checked yet: "+c.serverFlags.nextCommand("doctor", usualManifestName))
	} else if found.Verdict() == properties.Pass {
		notes.printLineToPaste("next", c.serverFlags.nextCommand("run", found.Result.Target, "--quick"))
	}
	if err := out.WriteJSON(newDoctorJSON(target.Ref, found)); err != nil {
		return found, err
	}
	if wrong := found.Wrong(); wrong != nil && !wrong.Seen {
		return found, exit.BadInput("%s is not ready: the step %s failed; see the fix above", target.Ref, wrong.Name)
	}
	return found, nil
}

// invalidManifestStep returns the failed step for a manifest that has mistakes.
func invalidManifestStep(problems targets.Problems) diagnosis.Step {
	step := diagnosis.Step{Name: diagnosis.Manifest, State: diagnosis.Wrong, What: "1 mistake"}
	if n := len(problems); n > 1 {
		step.What = fmt.Sprintf("%d mistakes", n)
	}
	for _, p := range problems {
		step.Evidence = append(step.Evidence, p.String())
	}
	return step
}

// doctorJSON is the object that "doctor --json" writes. It holds the result of each step. If doctor ran the target
// without faults, the object also holds the result of those runs.
type doctorJSON struct {
	Version         int                    `json:"version"`
	Target          string                 `json:"target"`
	Verdict         properties.Verdict     `json:"verdict"`
	Steps           []diagnosis.Step       `json:"steps"`
	Transaction     *diagnosis.Transaction `json:"transaction,omitempty"`
	Pace            *diagnosis.Pace        `json:"pace,omitempty"`
	Estimate        *harness.Estimate      `json:"estimate,omitempty"`
	QuickEstimate   *harness.Estimate      `json:"quick_estimate,omitempty"`
	JVMs            []harness.JVM          `json:"jvms,omitempty"`
	Advice          []string               `json:"advice,omitempty"`
	Alarm           string                 `json:"alarm,omitempty"`
	Refused         []string               `json:"refused,omitempty"`
	MergedDatabases []string               `json:"merged_databases,omitempty"`
	*harness.Result
}

func newDoctorJSON(target string, e harness.Examination) doctorJSON {
	o := doctorJSON{Version: report.Version, Target: target, Verdict: e.Verdict(), Steps: e.Steps, Advice: e.Advice, Refused: e.Refused, Result: e.Result}
	o.Estimate, o.QuickEstimate, o.JVMs, o.MergedDatabases = e.Estimate, e.QuickEstimate, e.JVMs, e.MergedDatabases
	if e.Wrong() == nil {
		o.Pace, o.Transaction, o.Alarm = e.Pace, e.Transaction, e.Alarm
	}
	return o
}
