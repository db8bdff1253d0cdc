// Package jvm makes a java command start sooner, without a change to its program. It adds flags to the command, extracts a
// jar of Spring Boot, and archives the classes that the starts load. The files stay in the user's cache folder.
//
// The package never chooses a garbage collector, because a JVM refuses to start with two. It leaves alone a JVM behind a
// script: the variables that would reach it make every JVM print a line, on which scripts trip that read its version.
package jvm

import (
	"crypto/rand"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// OriginalJarFlag precedes the path of the user's jar in the command of a JVM that runs an extracted copy. Only the
// original says when the program was built.
const OriginalJarFlag = "-Doutboxtest.jar="

// quickCompilerFlag turns off the optimizing compiler, which takes half of a start's processor time.
const quickCompilerFlag = "-XX:TieredStopAtLevel=1"

// These match the options with which a command makes its own choice.
var (
	compilerOption = regexp.MustCompile(`-XX:TieredStopAtLevel=|-XX:[-+]TieredCompilation|-XX:CompilationMode=|-Xint\b|-Xcomp\b`)
	archiveOption  = regexp.MustCompile(`-XX:(SharedArchiveFile|ArchiveClassesAtExit|DumpLoadedClassList|AOT\w+|Flags|VMOptionsFile)=|-Xshare:(on|off|dump)`)
	launcherOption = regexp.MustCompile(`-D(jarmode|java\.system\.class\.loader|java\.security\.(manager|policy))\b|BOOT-INF`)
)

// Command is a command that starts java. A nil Command stands for any other command, and changes nothing.
type Command struct {
	compilerFlags []string
	line          commandLine
	program       *program // nil if the command runs as it is given
}

// Find returns nil unless the spec's program is java. The first call for a jar of Spring Boot extracts it.
func (c *Cache) Find(s proc.Spec) *Command {
	if len(s.Argv) == 0 || filepath.Base(s.Argv[0]) != "java" {
		return nil
	}
	command := &Command{line: parseCommandLine(s)}
	if !command.line.has(compilerOption) {
		command.compilerFlags = []string{quickCompilerFlag}
	}
	if !command.line.has(archiveOption) && !command.line.has(launcherOption) {
		command.program = c.programOf(s, command.line)
	}
	return command
}

// Quicken returns the arguments for the next start. It uses the class archive as soon as there is one.
func (c *Command) Quicken(argv []string) []string {
	if c == nil {
		return argv
	}
	flags, argv := slices.Clone(c.compilerFlags), slices.Clone(argv)
	if p := c.program; p != nil {
		if p.isExtracted {
			flags = append(flags, OriginalJarFlag+argv[c.line.classPathIndex])
			argv[c.line.classPathIndex] = p.classPath
		}
		if p.hasArchive.Load() {
			flags = append(flags, archiveFlags(p.archivePath())...)
		}
	}
	return slices.Insert(argv, 1, flags...)
}

// QuickenAndList is like [Command.Quicken], and also makes the JVM list the classes that it loads. The caller must close
// the list, which may be nil.
func (c *Command) QuickenAndList(argv []string) ([]string, *ClassList) {
	argv = c.Quicken(argv)
	if c == nil || c.program == nil || c.program.cannotArchive.Load() {
		return argv, nil
	}
	list := &ClassList{program: c.program, path: filepath.Join(c.program.cache.runDir, "classes-"+rand.Text())}
	// An old JVM remarks on the classes that it leaves out, and the standard output may carry a protocol.
	return slices.Insert(argv, 1, "-XX:DumpLoadedClassList="+list.path, "-XX:+DisplayVMOutputToStderr"), list
}

// archiveFlags also keep the warnings about archives out of the standard output. Their tags differ between versions of
// Java, and an unknown tag is fatal, so all warnings move.
func archiveFlags(path string) []string {
	return []string{"-XX:SharedArchiveFile=" + path, "-Xlog:all=off", "-Xlog:all=warning,cds*=off:stderr"}
}
