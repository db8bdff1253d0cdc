package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os/exec"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/dialogue"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/onboard/record"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// splitInitArgs separates the folder from the command of --record. Without that flag, -- only ends the flags.
func splitInitArgs(cmd *cobra.Command) (folders, command []string) {
	args, dash := cmd.Flags().Args(), cmd.ArgsLenAtDash()
	if records, _ := cmd.Flags().GetBool("record"); !records || dash < 0 {
		return args, nil
	}
	return args[:dash], args[dash:]
}

func checkInitArgs(cmd *cobra.Command, _ []string) error {
	folders, _ := splitInitArgs(cmd)
	return cobra.MaximumNArgs(1)(cmd, folders)
}

// checkRecordFlags refuses a recording that could not work, before anything is started.
func (c *initCommand) checkRecordFlags(cmd *cobra.Command) error {
	o := c.recordOptions
	if !c.records {
		if o.Port != 0 {
			return exit.BadInput("--record-port needs --record")
		}
		return nil
	}
	for _, flag := range []string{string(service.Request), string(service.Requests), string(service.Order), "no-trial", "update"} {
		if cmd.Flags().Changed(flag) {
			return exit.BadInput("--record starts the service, and takes the requests that you send to it: leave out --%s", flag)
		}
	}
	switch {
	case o.Port < 0 || o.Port > math.MaxUint16:
		return exit.BadInput("--record-port %d: give a port from 1 to %d", o.Port, math.MaxUint16)
	case len(o.Command) > 0:
		if _, err := exec.LookPath(o.Command[0]); err != nil && !outer.IsInside() {
			return exit.BadInput("the command after -- cannot be run (%v); give a program and its arguments as separate words", errors.Unwrap(err))
		}
	case !isTerminal(c.app.stdin):
		return exit.BadInput("--record ends at Enter, and there is no terminal; give a command that sends the requests, as in: outboxtest init --record -- npm run e2e")
	}
	return nil
}

// openRecorder takes the port, so that nobody waits for servers and a build only to learn that it is taken.
func (c *initCommand) openRecorder() (err error) {
	o := c.recordOptions
	o.WaitsForOwner = c.records
	o.AwaitEnter = dialogue.NewTerminal(c.app.stdin, c.app.stderr).AwaitEnter
	o.ShowOutput = func(line string) { fmt.Fprintln(c.app.stderr, "  "+line) }
	c.recorder, err = record.New(c.service, o)
	return c.explainRecordError(err)
}

// recordRoutes returns findings with a failure unless the draft has got routes or an order.
func (c *initCommand) recordRoutes(ctx context.Context, s *session.Session, path string) (_ *watch.Findings, err error) {
	c.recorded, err = c.recorder.Record(ctx, s)
	c.printStarts(err)
	found := c.recorded.Found
	if err != nil || found.Failure != nil {
		return found, c.explainRecordError(err)
	}
	c.printLeftOut(c.recorded.LeftOut)
	if c.service.TakeGivenOrder(found.Sent.Requests) {
		return found, nil
	}
	if hasRoutes, err := c.findRoutesOfRecording(ctx, s, path); hasRoutes || err != nil {
		return found, err
	}
	found.Failure, found.LogsDir = c.recorded.FailureWithoutRoute(), "" // later starts have replaced the logs
	return found, nil
}

func (c *initCommand) printLeftOut(sentences []string) {
	const maxShown = 10
	for _, sentence := range c.service.Plan.Warnings {
		c.linePrinter.printLabeledLine("warning", "%s", sentence)
	}
	for _, sentence := range sentences[:min(len(sentences), maxShown)] {
		c.linePrinter.printLabeledLine(service.LabelLeftOut, "%s", sentence)
	}
	if more := len(sentences) - maxShown; more > 0 {
		c.linePrinter.printLabeledLine(service.LabelLeftOut, "%s lists %d more, each with its reason.", c.manifestFileName, more)
	}
}

func (c *initCommand) explainRecordError(err error) error {
	switch {
	case !errors.As(err, new(record.Error)):
		return err
	case c.records:
		return exit.BadInput("--record: %v", err)
	}
	return exit.BadInput("%v", err)
}
