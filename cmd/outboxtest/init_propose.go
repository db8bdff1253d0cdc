package main

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/dialogue"
	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
)

// propose shows what the folder says about the service, and has it confirmed. It reports whether the service can be watched.
func (c *initCommand) propose(ctx context.Context) (canStart bool, err error) {
	lacks := func(part service.Part) bool { return slices.Contains(c.service.Finish(), part.Key()) }
	proposesStart, proposesRequests := lacks(service.Start), c.service.LacksRequests() && !c.service.HasGivenDocument() && !c.records
	if err := c.service.CheckComposeFiles(); err != nil {
		return false, exit.BadInput("%v", err)
	}
	lines := append(c.service.Propose(), c.images.proposedServices...)
	if lacks(service.Start) {
		if err := c.ask(ctx, service.Start); err != nil {
			return false, err
		}
	}
	if lacks(service.Start) {
		c.printWhatFolderLacks()
		return false, nil
	}
	if proposesRequests && !c.startsNothing {
		lines = append(lines, c.service.ProposeRequests())
	}
	for _, p := range slices.CompactFunc(lines, func(a, b service.Proposed) bool { return a.Text == b.Text }) {
		c.linePrinter.printLabeledLine(p.Label, "%s", strings.TrimSuffix(p.Text+", from "+p.Source, ", from "))
	}
	c.printWhatFolderLacks()
	switch {
	case c.terminal != nil && (proposesStart || proposesRequests):
		isAccepted, err := c.confirmProposal(ctx)
		return isAccepted || c.records || !c.service.LacksRequests(), err
	case proposesRequests && !c.acceptAllProposals && !c.startsNothing:
		c.linePrinter.printLineToPaste("next", "to accept this: "+c.nextAttempt("--yes"))
		c.awaitsAcceptance = proposesStart
		return false, nil
	}
	return true, nil
}

// confirmProposal asks for the start command and the request if the user declines.
func (c *initCommand) confirmProposal(ctx context.Context) (isAccepted bool, err error) {
	if !c.startsNothing {
		if isAccepted, err = c.confirm(ctx, dialogue.Question{Text: "Try the service in this way? (yes or no)", Proposal: "yes"}); isAccepted || err != nil {
			return isAccepted, err
		}
	}
	if !c.service.IsGiven(service.Start.Key()) {
		if err := c.ask(ctx, service.Start); err != nil {
			return false, err
		}
	}
	if c.records || !c.service.LacksRequests() {
		return false, nil
	}
	return false, c.ask(ctx, service.Request)
}

func (c *initCommand) confirm(ctx context.Context, q dialogue.Question) (isConfirmed bool, err error) {
	err = c.terminal.Ask(ctx, q, func(answer string) error {
		isConfirmed = strings.EqualFold(answer, "yes") || strings.EqualFold(answer, "y")
		return nil
	})
	return isConfirmed, err
}

// wordsOf returns the arguments of a command, except for --force and the command of --record.
func wordsOf(cmd *cobra.Command) []string {
	folders, _ := splitInitArgs(cmd)
	words := slices.Clone(folders)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch list, isList := f.Value.(pflag.SliceValue); {
		case f.Name == "force":
		case isList:
			for _, value := range list.GetSlice() {
				words = append(words, "--"+f.Name, value)
			}
		default:
			words = append(words, strings.TrimSuffix("--"+f.Name+"="+f.Value.String(), "=true"))
		}
	})
	return words
}

// nextAttempt returns this command with further flags. It hides the user's secrets, because the output may end up in a log.
func (c *initCommand) nextAttempt(more ...string) string {
	words := []string{"init", "--force"}
	for _, word := range c.givenWords {
		words = append(words, withoutSecrets(word))
	}
	if words = append(words, more...); len(c.recordOptions.Command) > 0 {
		words = append(words, "--")
	}
	for _, word := range c.recordOptions.Command {
		words = append(words, withoutSecrets(word))
	}
	return report.ShellCommand(words...)
}
