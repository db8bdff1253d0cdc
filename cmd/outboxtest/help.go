package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// This file lays out --help, so that what most users need comes first.

// helpWidth is the width of a report too.
const helpWidth = 100

// flagGroup is a heading of --help with the names of its flags, in the order in which they are shown.
type flagGroup struct {
	title string
	names []string
}

func newFlagGroup(title, names string) flagGroup { return flagGroup{title, strings.Fields(names)} }

// ownFlagGroups returns the groups with which the help of a command begins.
func ownFlagGroups(command string) []flagGroup {
	usual := func(names string) flagGroup { return newFlagGroup("Usual flags", names) }
	return map[string][]flagGroup{
		"init": {
			usual("start request schema record yes"),
			newFlagGroup("Processes and settings", "relay consumer service ready env env-file tls no-isolate images"),
			newFlagGroup("Requests", "setup requests order record-port"),
			newFlagGroup("In place of what init would see", "broker-kind topic committed pending event-order event-id"),
			newFlagGroup("The manifest", "force update file name no-quick no-trial"),
		},
		"run": {
			usual("quick stop-at-first budget known evidence"),
			newFlagGroup("Which faults are tried", "route faults points orders depth"),
			newFlagGroup("Random scenarios", "explore explore-trials seed sweep"),
		},
		"replay": {
			usual("times target evidence shrink save"),
			newFlagGroup("A scenario on one line", "run orders count-only-events"),
		},
		"incidents": {usual("list only from stop-at-first evidence")},
		"doctor":    {usual("clean verbose")},
		"demo":      {usual("only whole")},
		"merge":     {usual("out known evidence")},
		"check":     {usual("evidence")},
		"list":      {usual("json")},
	}[command]
}

// sharedFlagGroups follow a command's own groups, with the flags that it has and that were not shown yet.
func sharedFlagGroups() []flagGroup {
	return []flagGroup{
		newFlagGroup("Output", "out html json junit verbose"),
		newFlagGroup("What counts as a failure", "known accept partial-ok allow-warnings"),
		newFlagGroup("Time and speed", "budget jobs shard clock chain replays"),
		newFlagGroup("Servers", "database database-bin postgres postgres-bin broker"),
		newFlagGroup("Container images", "database-image postgres-image broker-image registry pull outer"),
		newFlagGroup("Help", "help"),
	}
}

// describeFlagGroups returns a paragraph for each group in which the command has a flag.
func describeFlagGroups(cmd *cobra.Command) (paragraphs []string) {
	isShown := map[string]bool{}
	for _, group := range slices.Concat(ownFlagGroups(cmd.Name()), sharedFlagGroups()) {
		var set pflag.FlagSet // the zero set does not sort its flags
		for _, name := range group.names {
			if flag := cmd.Flags().Lookup(name); flag != nil && !isShown[name] {
				set.AddFlag(withoutValueHint(*flag))
				isShown[name] = true
			}
		}
		if set.HasAvailableFlags() {
			paragraphs = append(paragraphs, group.title+":\n"+strings.TrimRight(set.FlagUsagesWrapped(helpWidth), "\n"))
		}
	}
	return paragraphs
}

// withoutValueHint keeps pflag from printing [=true|false] after a switch, which would widen the column of every flag.
func withoutValueHint(flag pflag.Flag) *pflag.Flag {
	if flag.Value.Type() == "bool" {
		flag.Value = struct{ pflag.Value }{flag.Value} // this hides IsBoolFlag
	}
	return &flag
}

// withoutValueHints wraps cobra's own help, which the root keeps.
func withoutValueHints(printHelp func(*cobra.Command, []string)) func(*cobra.Command, []string) {
	return func(cmd *cobra.Command, args []string) {
		cmd.Flags().VisitAll(func(flag *pflag.Flag) { *flag = *withoutValueHint(*flag) })
		printHelp(cmd, args)
	}
}

// printCommandHelp puts the usual flags and the examples on the first screen, before the long description.
func printCommandHelp(cmd *cobra.Command, _ []string) {
	groups := describeFlagGroups(cmd)
	paragraphs := []string{cmd.Short + ".", "Usage:\n  " + cmd.UseLine(), groups[0], "Examples:\n" + cmd.Example}
	if cmd.Long != "" {
		paragraphs = append(paragraphs, cmd.Long)
	}
	fmt.Fprintln(cmd.OutOrStdout(), strings.Join(append(paragraphs, groups[1:]...), "\n\n"))
}

// addCommandGroup adds commands under a heading of the root's help.
func addCommandGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	root.SetHelpCommandGroupID(title) // it ends up in the last group
	for _, cmd := range commands {
		cmd.GroupID = title
		cmd.SetHelpFunc(printCommandHelp)
		root.AddCommand(cmd)
	}
}
