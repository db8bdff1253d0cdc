// Package jvm makes a java command start sooner, without a change to its program. It adds flags to the command, and keeps
// archives of the program's classes in the user's cache folder.
//
// The package never chooses a garbage collector, because a JVM refuses to start with two. It leaves alone a JVM behind a
// script: the variables that would reach it make every JVM print a line, on which scripts trip that read its version.
package jvm

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// quickCompilerFlag turns off the optimizing compiler, which takes half of a start's processor time.
const quickCompilerFlag = "-XX:TieredStopAtLevel=1"

// These match the options with which a command makes its own choice.
var (
	compilerOption = regexp.MustCompile(`-XX:TieredStopAtLevel=|-XX:[-+]TieredCompilation|-XX:CompilationMode=|-Xint\b|-Xcomp\b`)
	archiveOption  = regexp.MustCompile(`-XX:(SharedArchiveFile|ArchiveClassesAtExit|AOT\w+)=|-Xshare:(off|dump)`)
)

// Command is a command that starts java. A nil Command stands for any other command, and changes nothing.
type Command struct {
	spec          proc.Spec
	compilerFlags []string
	// archivePath is where the class archive is or will be. It is empty if the command gets none.
	archivePath string
	// recordingPath is set if the JVM writes its classes there at its exit.
	recordingPath string
}

// Find returns nil unless the spec's program is java. The name tells the programs of one jar file apart.
func (c *Cache) Find(name string, s proc.Spec) *Command {
	if len(s.Argv) == 0 || filepath.Base(s.Argv[0]) != "java" {
		return nil
	}
	command, options := &Command{spec: s}, optionsOf(s)
	if !compilerOption.MatchString(options) {
		command.compilerFlags = []string{quickCompilerFlag}
	}
	if !archiveOption.MatchString(options) {
		command.archivePath = c.pathOfArchive(name, s)
	}
	return command
}

// optionsOf returns the text in which a JVM's options can be seen.
func optionsOf(s proc.Spec) string {
	words := slices.Clone(s.Argv)
	for _, entry := range s.Env {
		if name, value, _ := strings.Cut(entry, "="); name == "JAVA_TOOL_OPTIONS" || name == "JDK_JAVA_OPTIONS" || name == "_JAVA_OPTIONS" {
			words = append(words, value)
		}
	}
	return strings.Join(words, " ")
}

// WithFlags returns the arguments for the next start. It uses the class archive as soon as there is one.
func (c *Command) WithFlags(argv []string) []string {
	switch {
	case c == nil:
		return argv
	case c.recordingPath != "":
		return c.insertFlags(argv, "-XX:ArchiveClassesAtExit="+c.recordingPath)
	case fileSize(c.archivePath) > 0:
		return c.insertFlags(argv, "-XX:SharedArchiveFile="+c.archivePath)
	}
	return slices.Concat(argv[:1], c.compilerFlags, argv[1:])
}

// insertFlags also silences the warnings about archives. They would go to the standard output, which may carry a protocol.
func (c *Command) insertFlags(argv []string, flags ...string) []string {
	return slices.Concat(argv[:1], c.compilerFlags, flags, []string{"-Xlog:cds*=off"}, argv[1:])
}

// fileSize returns -1 if there is no such file.
func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return -1
	}
	return info.Size()
}
