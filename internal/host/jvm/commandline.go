package jvm

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

var (
	optionVariable  = lazyregexp.New(`^(JAVA_TOOL_OPTIONS|JDK_JAVA_OPTIONS|_JAVA_OPTIONS)=`)
	optionWithValue = lazyregexp.New(`^--(add-(opens|exports|reads|modules)|enable-native-access)$`)
	// formatOption matches the options on which the format of an archive depends. A heap of 32 GB has wider pointers.
	formatOption = lazyregexp.New(`^(--enable-preview|-Xmx\d\d+[gG]|-XX:(MaxRAMPercentage|ObjectAlignmentInBytes)=[\d.]+|` +
		`-XX:[-+](Unlock\w+|UseZGC|UseCompressed\w+|UseCompactObjectHeaders|CompactStrings))$`)
)

// commandLine is what a java command says.
type commandLine struct {
	// words are those of the variables from which a JVM takes options, and then the arguments.
	words []string
	// classPathIndex is the argument with the jar or the class path. It is 0 if that is not certain.
	classPathIndex int
	isJar          bool
}

func parseCommandLine(s proc.Spec) (line commandLine) {
	for _, entry := range s.Env {
		if name := optionVariable.FindString(entry); name != "" {
			line.words = append(line.words, strings.Fields(entry[len(name):])...)
		}
	}
	line.words = append(line.words, s.Argv[1:]...)
	for i := 1; i < len(s.Argv); i++ {
		switch arg := s.Argv[i]; {
		case arg == "-jar": // more options may come before the file
			line.isJar = true
		case arg == "-cp" || arg == "-classpath" || arg == "--class-path":
			i++
			line.classPathIndex = i
		case optionWithValue.MatchString(arg):
			i++
		case strings.HasPrefix(arg, "@"): // a file of options
			return commandLine{words: line.words}
		case !strings.HasPrefix(arg, "-"):
			if line.isJar {
				line.classPathIndex = i
			}
			return line
		}
	}
	return commandLine{words: line.words}
}

func (l commandLine) has(option *regexp.Regexp) bool {
	return slices.ContainsFunc(l.words, option.MatchString)
}

// bareJava returns the spec of a JVM that makes and accepts the same archives as the command. It has no other option,
// because an agent would run the user's code outside any trial.
func (l commandLine) bareJava(java string, s proc.Spec) proc.Spec {
	options := slices.DeleteFunc(slices.Clone(l.words), func(word string) bool { return !formatOption.MatchString(word) })
	return proc.Spec{
		Name: "java", Argv: append([]string{java, quickCompilerFlag}, options...), Dir: s.Dir, Guard: s.Guard,
		Env: slices.DeleteFunc(os.Environ(), optionVariable.MatchString),
	}
}

// jarsOf returns the files of a class path, with those of its wildcards. It returns none if there is a folder among
// them, because a JVM then archives nothing.
func jarsOf(classPath, dir string) (jars []string) {
	for _, entry := range filepath.SplitList(classPath) {
		if !filepath.IsAbs(entry) {
			entry, _ = filepath.Abs(filepath.Join(dir, entry)) // after an error it names no file
		}
		switch info, err := os.Stat(entry); {
		case filepath.Base(entry) == "*":
			found, _ := filepath.Glob(entry + ".jar") // a folder whose name is no valid pattern gets no archive
			jars = append(jars, found...)
		case err != nil:
		case info.IsDir():
			return nil
		default:
			jars = append(jars, entry)
		}
	}
	return jars
}
