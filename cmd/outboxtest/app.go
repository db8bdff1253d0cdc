package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/github"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/progress"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
)

// cliApp holds what all subcommands share: the standard streams, the progress meter and the interrupt handling.
// Each subcommand has its own type for its flags and its work.
type cliApp struct {
	stdin          *os.File
	stdout, stderr output.Stream
	// files are the three standard streams, without masks or colours.
	files [3]*os.File
	outer outerChoice
	// secrets are masked in both streams and in all results. Each manifest that is loaded adds its own, and so does each request that is played.
	secrets secret.Set
	// isInteractive is true if a person at a terminal can answer questions.
	isInteractive bool
	progressMeter *progress.Meter
	// shutdownWaitMessage holds the text that is printed after a second Ctrl-C, such as "the running trials to stop".
	shutdownWaitMessage atomic.Value
	commandVerdict      properties.Verdict
}

func newApp(stdin, stdout, stderr *os.File) *cliApp {
	a := &cliApp{stdin: stdin, files: [3]*os.File{stdin, stdout, stderr}, isInteractive: isTerminal(stdin) && isTerminal(stderr), commandVerdict: properties.Pass}
	a.stdout, a.stderr = a.newOutputStream(stdout), a.newOutputStream(stderr)
	a.progressMeter = progress.NewMeter(a.stderr, supportsANSIEscapes(stderr))
	return a
}

// newOutputStream returns a stream for f. The stream is coloured if f is a terminal and NO_COLOR is not set (see
// no-color.org).
func (a *cliApp) newOutputStream(f *os.File) output.Stream {
	return output.Stream{Writer: github.Wrap(a.secrets.Writer(f)), UseColor: supportsANSIEscapes(f) && os.Getenv("NO_COLOR") == ""}
}

func isTerminal(f *os.File) bool {
	return isatty.IsTerminal(f.Fd()) || isatty.IsCygwinTerminal(f.Fd()) || outer.IsTerminalOnHost(f)
}

func supportsANSIEscapes(f *os.File) bool { return isTerminal(f) && os.Getenv("TERM") != "dumb" }

// executeCommandLine runs the command line and returns the exit status.
func (a *cliApp) executeCommandLine(args []string) int {
	ctx, stop := a.handleInterrupts(context.Background())
	defer stop()
	err := a.executeHere(ctx, args)
	if move, isMove := errors.AsType[*moveOutError](err); isMove {
		var status int
		if status, err = a.runInOuter(ctx, args, move); err == nil {
			return status
		}
		if move.isOptional && errors.As(err, new(outer.StartError)) && ctx.Err() == nil {
			fmt.Fprintf(a.stderr, "outboxtest: %v\n", err)
			a.outer.mode = outerNever
			err = a.executeHere(ctx, args)
		}
	}
	if err == nil {
		return exit.ForVerdict(a.commandVerdict)
	}
	status := exit.ForError(ctx, err)
	a.printError(status, a.secrets.MaskError(err))
	//nolint:errorlint // a WriteError that is joined with another error must not match
	if _, onlyWriteFailed := err.(*output.WriteError); onlyWriteFailed && a.commandVerdict == properties.Fail && status != exit.StatusInterrupted {
		return exit.StatusViolated // exit with the status for a violation, even if writing the output failed, for example on a full disk
	}
	return status
}

func (a *cliApp) executeHere(ctx context.Context, args []string) error {
	root := a.newRootCommand()
	root.SetArgs(output.JoinEvidenceLevel(args))
	err := root.ExecuteContext(ctx)
	a.progressMeter.ClearStatusLine()
	if err != nil && strings.HasPrefix(err.Error(), "unknown command") { // cobra has no type for this error
		return usageError(root, err)
	}
	return err
}

// printError prints why the command failed. After an interrupt, printError prints the error only if the clean-up
// failed.
func (a *cliApp) printError(status int, err error) {
	if status == exit.StatusInterrupted {
		if cleanup, ok := errors.AsType[*cleanupError](err); ok {
			fmt.Fprintf(a.stderr, "outboxtest: %v\n", cleanup)
		}
		fmt.Fprintln(a.stderr, "outboxtest: interrupted")
		return
	}
	// Cobra, the command-line library, puts an empty line before its "Did you mean" suggestions. Remove that line.
	fmt.Fprintf(a.stderr, "outboxtest: %s\n", strings.TrimSpace(strings.ReplaceAll(err.Error(), "\n\n", "\n")))
	if log, ok := a.stderr.Writer.(*github.Log); ok {
		_ = log.WriteCommands(report.Annotation(fmt.Sprintf("exit status %d", status), err.Error())) // a failed write to stderr cannot be reported anywhere
	}
}

func (a *cliApp) newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "outboxtest",
		Short: "Crash-consistency tests for transactional outboxes",
		Long: `outboxtest checks that your service loses no event when something crashes. It runs
the service against a real database and a real broker, kills its processes and breaks
their connections. Then it checks that no event is lost, that every event has a
committed order, and that each event is applied once.

Exit status: 0 pass; 1 a property is violated; 2 unknown (a planned fault was not
injected, or a trial could not be judged); 3 bad input; 4 something is missing in
the environment; 130 interrupted; 134 outboxtest itself has crashed.

docs/reference/glossary.md explains words such as target, trial, cell and sweep.`,
		Example: `  outboxtest demo                         watch it catch eleven broken outboxes
  outboxtest init                         write a manifest for the service in this folder
  outboxtest run outbox.yaml --quick      test your own outbox, as for a pull request
  outboxtest run outbox.yaml              test it with the whole sweep
  outboxtest incidents outbox.yaml        test it with stories from production
  outboxtest replay .outboxtest/failures/shop-no-lost-event-1.yaml`,
		Version:           version(),
		PersistentPreRunE: a.chooseOuter,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.SetVersionTemplate("outboxtest {{.Version}}\n")
	root.SetHelpFunc(withoutValueHints(root.HelpFunc()))
	root.SetOut(a.stdout)
	root.SetErr(a.stderr)
	root.SetFlagErrorFunc(usageError)
	addCommandGroup(root, "Start here", newDemoCommand(a), newInitCommand(a), newRunCommand(a), newReplayCommand(a))
	addCommandGroup(root, "More commands", newIncidentsCommand(a), newDoctorCommand(a), newCheckCommand(a), newMergeCommand(a), newListCommand(a))
	return root
}

// withVerdictRecording wraps a subcommand's function for cobra's RunE. The wrapper stores the returned verdict, which
// later decides the exit status.
func (a *cliApp) withVerdictRecording(run func(*cobra.Command, []string) (properties.Verdict, error)) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) (err error) {
		a.commandVerdict, err = run(cmd, args)
		return err
	}
}

// withUsageInArgsError wraps a check of the command's arguments. If the check fails, the error also shows the
// command's usage line.
func withUsageInArgsError(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return usageError(cmd, fmt.Errorf("%w: %s", err, cmd.UseLine()))
		}
		return nil
	}
}

// usageError returns an error for a mistake in the command line. The error tells the user where to find help.
func usageError(cmd *cobra.Command, err error) error {
	return exit.BadInput("%v\n  see: %s --help", err, cmd.CommandPath())
}

// cleanupError means that a process, a folder or a database of the run may be left behind.
type cleanupError struct{ err error }

func (e *cleanupError) Error() string { return "clean up: " + e.err.Error() }
func (e *cleanupError) Unwrap() error { return e.err }

// withHarnessSession starts the database and the broker, and calls the function use. It always stops the servers
// afterwards.
func (a *cliApp) withHarnessSession(ctx context.Context, o harness.Options, use func(*harness.Session) error) (err error) {
	a.shutdownWaitMessage.Store("the servers, which are starting")
	cancelNotice := a.warnIfServersStartSlowly()
	s, err := harness.Open(ctx, o)
	cancelNotice()
	if err != nil {
		return err
	}
	defer func() {
		a.shutdownWaitMessage.Store("the servers and processes of this run to stop")
		if closeErr := s.Close(); closeErr != nil {
			err = errors.Join(err, &cleanupError{closeErr})
		}
		a.progressMeter.ClearStatusLine()
	}()
	a.shutdownWaitMessage.Store("the running trials to stop")
	servers := session.Of(session.Handle(*s))
	servers.Warn = a.warnOnce()
	servers.ShareSecrets(&a.secrets)
	return use(s)
}

// warnOnce returns a function that prints each different warning once.
func (a *cliApp) warnOnce() func(text string) {
	var printed sync.Map
	return func(text string) {
		if _, isPrinted := printed.LoadOrStore(text, true); !isPrinted {
			a.progressMeter.ClearStatusLine()
			labeledLinePrinter{a.stderr}.printLabeledLine("warning", "%s", text)
		}
	}
}

// slowStartNoticeDelay is how long the servers may take to start before the user gets a notice.
const slowStartNoticeDelay = 30 * time.Second

// warnIfServersStartSlowly prints a notice if the servers start slowly, for example because they must be
// downloaded first. After cancel has returned, the notice is never printed.
func (a *cliApp) warnIfServersStartSlowly() (cancel func()) {
	done := make(chan struct{})
	var printer sync.WaitGroup
	printer.Go(func() {
		select {
		case <-time.After(slowStartNoticeDelay):
			fmt.Fprintln(a.stderr, "outboxtest: the servers are still starting; the first start can take minutes, and --verbose shows the details")
		case <-done:
		}
	})
	return func() {
		close(done)
		printer.Wait()
	}
}
