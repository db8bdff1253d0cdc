// Command clocklink is a program for Go's flag -toolexec. It adds package follow to each program that is linked, and leaves all
// other tools alone, so the packages in Go's build cache stay valid.
//
// The linker gets a copy of package os that also holds the code of follow. Where os asks for package time to be initialized first, the
// copy asks for follow, which in turn asks for time.
//
// Package goclock compiles this file with the user's toolchain, into a folder with the source of follow.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// followPath is as long as "time", so that no offset in an object file changes. Go initializes the packages that are ready in the
// order of their paths, so follow comes before any other package that can read the time.
const followPath = "0clk"

func main() {
	if err := runTool(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "outboxtest's link step:", err)
		os.Exit(1)
	}
}

func runTool(argv []string) error {
	tool, err := exec.LookPath(argv[0])
	if err != nil {
		return err
	}
	switch source := filepath.Dir(os.Args[0]); {
	case filepath.Base(tool) != "link":
	case slices.Contains(argv, "-V=full"):
		// With another version, Go takes no plain program for up to date, and later none of ours for a plain one.
		version, err := exec.Command(tool, "-V=full").Output()
		fmt.Printf("%s clock=%s\n", bytes.TrimSpace(version), filepath.Base(source))
		return err
	case slices.Contains(argv, "-buildmode=exe"), slices.Contains(argv, "-buildmode=pie"):
		config := argv[slices.Index(argv, "-importcfg")+1]
		l := link{tools: filepath.Dir(tool), source: source, config: config, isPIE: slices.Contains(argv, "-buildmode=pie")}
		if err := l.addFollow(); err != nil {
			return err
		}
	}
	return syscall.Exec(tool, argv, os.Environ())
}

// isFromTestedToolchain is false if a script builds for another machine, or with another version of Go than the self-test had.
func isFromTestedToolchain(archive []byte) bool {
	version, _, _ := strings.Cut(runtime.Version(), "X:") // experiments follow
	return bytes.Contains(archive, fmt.Appendf(nil, "go object %s %s %s", runtime.GOOS, runtime.GOARCH, strings.TrimRight(version, " -")))
}

// link is one call of the linker.
type link struct {
	tools, source string
	// config is the file that lists the program's packages. Go removes its folder after the build.
	config string
	isPIE  bool
}

func (l link) scratch(name string) string {
	return filepath.Join(filepath.Dir(l.config), "clock-"+name)
}

func (l link) addFollow() error {
	content, err := os.ReadFile(l.config)
	if err != nil {
		return err
	}
	const osPrefix = "packagefile os="
	lines := strings.Split(string(content), "\n")
	i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, osPrefix) })
	if i < 0 {
		return nil
	}
	archive, err := os.ReadFile(strings.TrimPrefix(lines[i], osPrefix))
	if err != nil || !isFromTestedToolchain(archive) {
		return err
	}
	members, err := l.compileFollow(lines)
	if err != nil {
		return err
	}
	const initOfTime = "time..inittask"
	// The names stand side by side, and that of the runtime ends in the same way.
	archive = []byte(strings.NewReplacer("run"+initOfTime, "run"+initOfTime, initOfTime, followPath+"..inittask").Replace(string(archive)))
	lines[i] = osPrefix + l.scratch("os.a")
	return errors.Join(os.WriteFile(l.scratch("os.a"), append(archive, members...), 0o600), writeLines(l.config, lines))
}

// compileFollow compiles against the program's own packages, whatever their flags were. It returns members for an archive.
func (l link) compileFollow(config []string) ([]byte, error) {
	packages := slices.DeleteFunc(slices.Clone(config), func(line string) bool { return !strings.HasPrefix(line, "packagefile ") })
	starter := []string{"package follow", "func init() { Start() }"}
	if err := errors.Join(writeLines(l.scratch("importcfg"), packages), writeLines(l.scratch("init.go"), starter)); err != nil {
		return nil, err
	}
	assembly, include := filepath.Join(l.source, "shift_"+runtime.GOARCH+".s"), filepath.Join(l.tools, "..", "..", "include")
	if _, err := l.outputOf("asm", "symabis", "-I", include, "-gensymabis", assembly); err != nil {
		return nil, err
	}
	assembled, err := l.outputOf("asm", "shift.o", "-I", include, assembly)
	if err != nil {
		return nil, err
	}
	compiled, err := l.outputOf("compile", "follow.a", "-importcfg", l.scratch("importcfg"), "-symabis", l.scratch("symabis"),
		filepath.Join(l.source, "follow.go"), l.scratch("init.go"))
	if err != nil {
		return nil, err
	}
	members := append(bytes.TrimPrefix(compiled, []byte("!<arch>\n")), archiveMember("shift.o", assembled)...)
	return members, clearFingerprint(members)
}

func (l link) outputOf(tool, output string, args ...string) ([]byte, error) {
	flags := []string{"-p", followPath, "-o", l.scratch(output), fmt.Sprint("-shared=", l.isPIE)}
	if text, err := exec.Command(filepath.Join(l.tools, tool), append(flags, args...)...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w: %s", tool, err, text)
	}
	return os.ReadFile(l.scratch(output))
}

// clearFingerprint makes the first object look like one of the assembler. The linker would else expect the fingerprint of os.
func clearFingerprint(members []byte) error {
	const magic, fingerprintSize = "\x00go120ld", 8
	_, header, _ := bytes.Cut(members, []byte(magic))
	if len(header) < fingerprintSize {
		return errors.New("the compiler writes an unknown format")
	}
	clear(header[:fingerprintSize])
	return nil
}

func archiveMember(name string, content []byte) []byte {
	return fmt.Appendf(nil, "%-48s%-10d`\n%s%s", name, len(content), content, make([]byte, len(content)%2))
}

func writeLines(path string, lines []string) error {
	return os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600)
}
