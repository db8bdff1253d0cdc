package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/properties"
)

// reportGrace is how long a command may go on writing its report after an interrupt. The report says what was found
// until then, and usually takes milliseconds.
const reportGrace = 5 * time.Second

// endingAtInterrupt wraps a subcommand that has nothing to clean up. The wrapper returns as soon as the command is
// interrupted, even while the subcommand computes or reads from a pipe.
func endingAtInterrupt(run func(*cobra.Command, []string) (properties.Verdict, error)) func(*cobra.Command, []string) (properties.Verdict, error) {
	return func(cmd *cobra.Command, args []string) (properties.Verdict, error) {
		return parallel.AbandonAfter(cmd.Context(), 0, func() (properties.Verdict, error) { return run(cmd, args) })
	}
}

// handleInterrupts returns a context that is cancelled at the first Ctrl-C, SIGTERM or SIGHUP. After each further
// signal, the command prints what it is still waiting for. The caller must call the returned function stop.
func (a *cliApp) handleInterrupts(parent context.Context) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancel(parent)
	a.shutdownWaitMessage.Store("the command to end")
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, SIGHUP stays ignored
		signal.Notify(signals, syscall.SIGHUP)
	}
	var listener sync.WaitGroup
	listener.Go(func() {
		for range signals {
			a.progressMeter.ClearStatusLine()
			switch {
			case outer.IsInside(): // the command outside has said it
			case ctx.Err() == nil:
				fmt.Fprintln(a.stderr, "outboxtest: stopping and cleaning up")
			default:
				fmt.Fprintf(a.stderr, "outboxtest: still waiting for %s; kill -9 %d is safe too, because a guard process cleans up\n", a.shutdownWaitMessage.Load(), os.Getpid())
			}
			cancel()
		}
	})
	return ctx, func() {
		signal.Stop(signals)
		close(signals)
		listener.Wait()
		cancel()
	}
}
