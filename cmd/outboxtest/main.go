// Command outboxtest finds out what a transactional outbox does to its events
// when processes die and connections break. `outboxtest --help` explains how to
// use it, and docs/reference/json.md describes what --json writes.
//
// Each subcommand parses its flags, calls package harness, and prints the result.
// The packages below cmd/outboxtest/internal hold what the subcommands share: exit statuses,
// progress, output files, GitHub Actions, and the questions of init.
package main

import (
	"os"
	"runtime/debug"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/exit"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/host/outer"
)

func main() {
	// The harness runs its own roles, and the roles of the built-in targets, by starting this same binary as a
	// child process. A child process must not run the rest of main, so these calls come first.
	outer.Main()
	harness.Child(builtin.TargetsWithoutManifests()...)
	exit.AbortOnCrash()
	tuneGarbageCollector()
	os.Exit(newApp(os.Stdin, os.Stdout, os.Stderr).executeCommandLine(os.Args[1:]))
}

// unknownVersion is what the go command reports for a module without a version.
const unknownVersion = "(devel)"

// version returns the release or the commit that this binary was built from.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return unknownVersion
	}
	return versionFromBuildInfo(info)
}

func versionFromBuildInfo(info *debug.BuildInfo) string {
	if v := info.Main.Version; v != "" && v != unknownVersion {
		return v
	}
	// A binary that was built in a shallow git clone records its commit but no version, so report the commit.
	var commit, dirtySuffix string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirtySuffix = "+dirty"
		}
	}
	if commit == "" {
		return unknownVersion
	}
	return commit + dirtySuffix
}
