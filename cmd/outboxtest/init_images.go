package main

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
)

const imagesFlag = "images"

// imageChoice says whether init runs the service from the images of its compose file.
type imageChoice struct {
	// isForced and isForbidden come from the flag.
	isForced, isForbidden bool
	// why is what this machine lacks, once that is known.
	why string
	// startsOver is set when the present attempt has ended because an image has what it lacked.
	startsOver bool
	// proposedServices are the lines for the side services that come with the images.
	proposedServices []service.Proposed
	// takesDatabase is set once this machine's database has lacked something.
	takesDatabase bool
}

// runUntilSettled begins again at most twice: with the service's images, and with that of its database.
func (c *initCommand) runUntilSettled(cmd *cobra.Command, args []string) (properties.Verdict, error) {
	c.images.isForbidden = cmd.Flags().Changed(imagesFlag) && !c.images.isForced
	for {
		verdict, err := c.run(cmd, args)
		if !c.images.startsOver || cmd.Context().Err() != nil {
			return verdict, err
		}
		c.images.startsOver = false
	}
}

// chooseImages has to come before the proposal.
func (c *initCommand) chooseImages(ctx context.Context, o harness.Options) (err error) {
	choice := &c.images
	if choice.isForbidden {
		return nil
	}
	c.recordOptions.StartsOver = func(lack supply.Lack) bool {
		choice.startsOver = c.takeImageFor(ctx, o, lack)
		return choice.startsOver
	}
	if choice.takesDatabase {
		c.service.UseDatabaseImage()
	}
	if move := c.moveOutForImages(ctx, o); move != nil {
		return move
	}
	switch {
	case choice.isForced && !c.service.CanUseImages():
		return exit.BadInput("--images needs a compose file that builds the service and has its files of variables, and no --start: leave the flag out")
	case choice.isForced:
		if err := c.whyNoImages(ctx, o); err != nil {
			return exit.BadInput("--images: %v", err)
		}
		choice.why = "you have given --images"
	case choice.why == "" && c.service.CanUseImages():
		if lack := c.service.WhatHostLacks(); lack != "" {
			c.takeImageFor(ctx, o, supply.Lack{What: lack})
		}
	}
	if choice.why == "" {
		return nil
	}
	if outer.IsInside() && !choice.isForced {
		choice.why = strings.Replace(choice.why, "this machine", "the outer container", 1)
	} else if outer.IsInside() && outer.ChosenImage() == "" { // the command outside has added the flag
		choice.why = "the outer container has none of its programs"
	}
	c.linePrinter.printLabeledLine("images", "%s, so the service runs from the images of its compose file", choice.why)
	choice.proposedServices, err = c.service.UseImages(ctx)
	return err
}

// moveOutForImages returns nil unless only the outer container can isolate the service.
func (c *initCommand) moveOutForImages(ctx context.Context, o harness.Options) *moveOutError {
	if isolatesNothing := c.skipsIsolation || c.startsNothing; isolatesNothing || !c.service.CanUseImages() || !canMoveOut(o) {
		return nil
	}
	move := c.app.moveOutUnlessIsolating(ctx, c.service.ServerImages())
	if move == nil || checkEngine(ctx) != nil {
		return nil
	}
	move.isOptional = true
	return move
}

// takeImageFor reports whether the next attempt will have what this one lacks.
func (c *initCommand) takeImageFor(ctx context.Context, o harness.Options, lack supply.Lack) bool {
	if lack.DatabaseImage == "" {
		if c.whyNoImages(ctx, o) == nil {
			c.images.why = lack.What
		}
		return c.images.why != ""
	}
	if c.images.takesDatabase || hasChosenDatabase(o) || checkEngine(ctx) != nil {
		return false
	}
	if c.images.takesDatabase = checkIsolation(ctx) == nil; c.images.takesDatabase {
		c.linePrinter.printLabeledLine("database", "%s on this machine, so the database comes from the image %s", lack.What, lack.DatabaseImage)
		return true
	}
	c.linePrinter.printLabeledLine("database", "%s on this machine, so the database runs in a container of %s, and idle time is not skipped", lack.What, lack.DatabaseImage)
	c.serverFlags.unvalidatedOptions.DatabaseImage = lack.DatabaseImage
	return true
}

func hasChosenDatabase(o harness.Options) bool {
	isChosen := func(source string) bool { return source != "" && source != serverSourceAuto }
	return isChosen(o.Database) || isChosen(o.Postgres) || o.DatabaseImage+o.PostgresImage+o.DatabaseBin+o.PostgresBin != ""
}

// whyNoImages returns nil if this run can isolate a process, and has a container engine.
func (c *initCommand) whyNoImages(ctx context.Context, o harness.Options) error {
	if c.skipsIsolation || session.IsURL(o.Database) || session.IsURL(o.Postgres) {
		return errors.New("an image runs only in isolation, which --no-isolate and a database by URL rule out")
	}
	if err := checkIsolation(ctx); err != nil {
		return err
	}
	return checkEngine(ctx)
}

func checkEngine(ctx context.Context) error {
	if outer.IsInside() { // the command outside has one
		return nil
	}
	e, err := engine.Connect(ctx, engine.Options{RunID: "check"})
	if err != nil {
		return err
	}
	return e.Close()
}
