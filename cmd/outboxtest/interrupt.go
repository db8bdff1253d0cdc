package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
)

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
			if ctx.Err() == nil {
				fmt.Fprintln(a.stderr, "outboxtest: stopping and cleaning up")
				cancel()
			} else {
				fmt.Fprintf(a.stderr, "outboxtest: still waiting for %s; kill -9 %d is safe too, because a guard process cleans up\n", a.shutdownWaitMessage.Load(), os.Getpid())
			}
		}
	})
	return ctx, func() {
		signal.Stop(signals)
		close(signals)
		listener.Wait()
		cancel()
	}
}
