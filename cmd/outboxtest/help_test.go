package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func helpOf(cmd *cobra.Command) string {
	var b strings.Builder
	cmd.SetOut(&b)
	cmd.InitDefaultHelpFlag()
	cmd.HelpFunc()(cmd, nil)
	return b.String()
}

func flagsNotListedOnce(cmd *cobra.Command) (names []string) {
	help := helpOf(cmd)
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if rows := regexp.MustCompile(`(?m)^  (-\w,|   ) --`+f.Name+` `).FindAllString(help, -1); len(rows) != 1 && !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return names
}

func TestEveryFlagIsInOneGroup(t *testing.T) {
	for _, cmd := range new(cliApp).newRootCommand().Commands() {
		if names := flagsNotListedOnce(cmd); len(names) > 0 {
			t.Errorf("%s: give each of %q a group in help.go", cmd.Name(), names)
		}
		if cmd.Flags().Bool("forgotten", false, "has no group"); !slices.Contains(flagsNotListedOnce(cmd), "forgotten") {
			t.Errorf("%s: a flag without a group was not noticed", cmd.Name())
		}
	}
}

func TestTheGroupsNameOnlyFlagsThatExist(t *testing.T) {
	check := func(groups []flagGroup, commands ...*cobra.Command) {
		for _, group := range groups {
			for _, name := range group.names {
				if !slices.ContainsFunc(commands, func(cmd *cobra.Command) bool { return cmd.Flag(name) != nil }) {
					t.Errorf("the group %q names --%s", group.title, name)
				}
			}
		}
	}
	commands := new(cliApp).newRootCommand().Commands()
	for _, cmd := range commands {
		cmd.InitDefaultHelpFlag()
		check(ownFlagGroups(cmd.Name()), cmd)
	}
	check(sharedFlagGroups(), commands...)
}

func TestTheUsualFlagsAreOnTheFirstScreen(t *testing.T) {
	const screenLines = 24
	for _, cmd := range new(cliApp).newRootCommand().Commands() {
		help := helpOf(cmd)
		if top, _, _ := strings.Cut(help, "Examples:"); !strings.Contains(top, "Usual flags:") || strings.Count(top, "\n") > screenLines {
			t.Errorf("the help of %s begins with:\n%s", cmd.Name(), top)
		}
		for line := range strings.SplitSeq(help, "\n") {
			if len(line) > helpWidth {
				t.Errorf("%s: this line is too long: %s", cmd.Name(), line)
			}
		}
	}
}
