package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// This file moves a command into the outer container.

const outerFlag, outerEnvVar = "outer", "OUTBOXTEST_OUTER"

// outerMode is the value of the flag. Each other value is the name of an image.
type outerMode string

const (
	outerAuto  outerMode = "auto"
	outerNever outerMode = "never"
)

// outerChoice is set before a subcommand runs.
type outerChoice struct {
	mode outerMode
	// asks is true for a subcommand that may read the terminal.
	asks   bool
	engine engine.Options
}

// moveOutError ends a subcommand that has to start again in the outer container.
type moveOutError struct {
	why error
	// imageByKind has the servers' images, which the engine has if compose has run.
	imageByKind map[string]string
	// isOptional means that the subcommand can also do without the container, which it needs only for the images.
	isOptional bool
}

func (e *moveOutError) Error() string { return e.why.Error() }

// chooseOuter reads the flags of a subcommand that is about to run.
func (a *cliApp) chooseOuter(cmd *cobra.Command, _ []string) error {
	valueOf := func(flag string) string { value, _ := cmd.Flags().GetString(flag); return value } // not every subcommand has it
	if a.outer.mode == outerNever || outer.IsInside() || valueOf(outerFlag) == "" {
		a.outer.mode = outerNever
		return nil
	}
	a.outer = outerChoice{outerMode(valueOf(outerFlag)), cmd.Name() == "init", engine.Options{Registry: valueOf("registry"), PullPolicy: valueOf("pull")}}
	if a.outer.mode == outerAuto || a.outer.mode == outerNever || cmd.Flags().Changed("clean") {
		return nil
	}
	return &moveOutError{why: errors.New("you have named an image for the outer container")}
}

// moveOutUnlessIsolating returns nil if the subcommand goes on here.
func (a *cliApp) moveOutUnlessIsolating(ctx context.Context, imageByKind map[string]string) *moveOutError {
	if a.outer.mode != outerAuto || checkIsolation(ctx) == nil {
		return nil
	}
	return &moveOutError{why: errors.New("this machine cannot isolate a process"), imageByKind: imageByKind}
}

func checkIsolation(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return isolate.Check(ctx, func(string) (argv, env []string) { return []string{self}, nil })
}

// runInOuter returns the exit status of the command line.
func (a *cliApp) runInOuter(ctx context.Context, args []string, move *moveOutError) (status int, err error) {
	o := outer.Options{Args: args, Stdout: a.files[1], Stderr: a.files[2], Images: a.outer.images(move.imageByKind), OnStart: func(image string) {
		a.shutdownWaitMessage.Store("the command in the outer container to stop")
		fmt.Fprintf(a.stderr, "outboxtest: %v, so the command runs in a container of %s\n", move.why, image)
	}}
	if o.IsImageChosen = a.outer.mode != outerAuto; move.isOptional {
		o.Args = slices.Insert(slices.Clone(args), slices.Index(args, "init")+1, "--"+imagesFlag)
	}
	for number, file := range a.files {
		if isTerminal(file) {
			o.Terminals = append(o.Terminals, number)
		}
	}
	if a.outer.asks && isTerminal(a.stdin) {
		o.Stdin = a.stdin
	}
	status, err = session.RunInOuter(ctx, a.outer.engine, o)
	if errors.As(err, new(outer.StartError)) {
		err = fmt.Errorf("%w, and the outer container does not start: %w\n  see: docs/guides/outer.md; --outer IMAGE chooses its image", move.why, err)
	}
	return status, err
}

func (c outerChoice) images(imageByKind map[string]string) []string {
	if c.mode != outerAuto {
		return []string{string(c.mode)}
	}
	images := []string{databases.Of(databases.Postgres).DefaultImage}
	for _, kind := range databases.Kinds() {
		if image := imageByKind[kind]; image != "" {
			images = append(images, image)
		}
	}
	return images
}

// canMoveOut is false if a flag names a server of this machine, which the container could not reach.
func canMoveOut(o harness.Options) bool {
	return !hasChosenDatabase(o) && !session.IsURL(o.Broker)
}
