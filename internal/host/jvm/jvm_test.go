package jvm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// newService returns a folder with a jar file, and with a java that accepts only an archive which holds the word whole.
func newService(t *testing.T) (*Cache, proc.Spec) {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "java"), "#!/bin/sh\ngrep -q whole \"${2#*=}\"\n")
	writeFile(t, filepath.Join(dir, "shop.jar"), "classes")
	return &Cache{dir: filepath.Join(dir, "cache")}, proc.Spec{Name: "app", Dir: dir, Argv: []string{"./java", "-jar", "shop.jar"}}
}

// record plays a JVM that writes the text into its archive.
func record(t *testing.T, c *Command, text string, hasExitedByItself bool) error {
	t.Helper()
	c.BeginRecording()
	path, isAsked := strings.CutPrefix(c.WithFlags(c.spec.Argv)[2], "-XX:ArchiveClassesAtExit=")
	if !isAsked {
		t.Fatalf("the JVM is not asked for an archive: %q", c.WithFlags(c.spec.Argv))
	}
	writeFile(t, path, text)
	return c.EndRecording(t.Context(), hasExitedByItself)
}

func usesArchive(c *Command) bool {
	return strings.Contains(strings.Join(c.WithFlags(c.spec.Argv), " "), "-XX:SharedArchiveFile=")
}

func TestACommandKeepsItsOwnChoices(t *testing.T) {
	for _, c := range []struct {
		command, variable     string
		getsFlag, getsArchive bool
	}{
		{"./java -jar shop.jar", "", true, true},
		{"./java -cp other:* shop.Main", "", true, true},
		{"./java -cp . shop.Main", "", true, false},
		{"./java -XX:TieredStopAtLevel=4 -jar shop.jar", "", false, true},
		{"./java -jar shop.jar", "JAVA_TOOL_OPTIONS=-Xint", false, true},
		{"./java -jar shop.jar", "JDK_JAVA_OPTIONS=-XX:AOTCache=shop.aot", true, false},
		{"./java -Xshare:off -jar shop.jar", "", true, false},
		{"sh java shop.jar", "", false, false},
	} {
		cache, s := newService(t)
		s.Argv, s.Env = strings.Fields(c.command), []string{c.variable}
		argv := cache.Find("shop", s).WithFlags(s.Argv)
		if (argv[1] == quickCompilerFlag) != c.getsFlag || cache.LacksArchive() != c.getsArchive {
			t.Errorf("%s %s becomes %q, and lacks an archive: %t", c.variable, c.command, argv, cache.LacksArchive())
		}
	}
}

func TestOnlyAWholeArchiveIsUsedAndNoneIsTriedTwice(t *testing.T) {
	for _, c := range []struct {
		text                    string
		hasExitedByItself, want bool
	}{{"whole", true, true}, {"whole", false, false}, {"who", true, false}, {"", true, false}} {
		cache, s := newService(t)
		running := cache.Find("shop", s)
		err := record(t, cache.Find("shop", s), c.text, c.hasExitedByItself)
		if files, _ := os.ReadDir(cache.dir); (err == nil) != c.want || usesArchive(running) != c.want || cache.LacksArchive() || len(files) != 1 {
			t.Errorf("%+v: the next start is %q, and the cache has %v: %v", c, running.WithFlags(s.Argv), files, err)
		}
	}
}

func TestEachBuildGetsAnArchiveAndTheCacheStaysSmall(t *testing.T) {
	cache, s := newService(t)
	for build := range maxCachedFiles + 2 {
		writeFile(t, filepath.Join(s.Dir, "shop.jar"), fmt.Sprint(strings.Repeat("class ", build), build))
		if err := record(t, cache.Find("shop", s), "whole", true); err != nil {
			t.Fatal(err)
		}
	}
	if files, _ := os.ReadDir(cache.dir); len(files) != maxCachedFiles {
		t.Errorf("the cache has %d files", len(files))
	}
}
