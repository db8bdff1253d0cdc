package clock

import (
	"bytes"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/goclock"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// libcPattern matches the file of glibc or musl. Our library does nothing in a process that has neither.
var libcPattern = lazyregexp.New(`/(libc[.-]|ld-musl)`)

// Inspector finds the processes that would not follow a skip. It is not safe for concurrent use.
type Inspector struct {
	clock *Clock
	// programByPID holds the processes that are on the clock. A shell may replace itself with a program that is not.
	programByPID map[int]string
}

// NewInspector returns an inspector that has seen no process yet.
func (c *Clock) NewInspector() *Inspector {
	return &Inspector{clock: c, programByPID: map[int]string{}}
}

// WhyNotOnClock returns why a process would not follow a skip, or "" if it would. If isKnown is false, the process is at
// work, and the caller has to ask again later.
func (i *Inspector) WhyNotOnClock(pid int) (why string, isKnown bool) {
	program, _ := os.Readlink("/proc/" + strconv.Itoa(pid) + "/exe")
	if program != "" && i.programByPID[pid] == program {
		return "", true
	}
	if why = i.clock.whyNotOnClock(pid); why == "" {
		i.programByPID[pid] = program
		return "", true
	}
	// Every program lacks the library just after its exec. It does not sleep until it has loaded its libraries.
	if _, isAsleep := proc.SleepingFamilies([]int{pid}); !isAsleep || i.clock.whyNotOnClock(pid) != why {
		return "", false
	}
	return why, true
}

// whyNotOnClock returns a phrase such as "relay is a static binary". It returns "" for a process that follows the clock, or that has ended.
func (c *Clock) whyNotOnClock(pid int) string {
	dir := "/proc/" + strconv.Itoa(pid)
	program, _ := os.Readlink(dir + "/exe")
	mappings, err := os.ReadFile(dir + "/maps")
	if errors.Is(err, os.ErrPermission) {
		return "the process " + strconv.Itoa(pid) + " cannot be inspected"
	}
	if len(mappings) == 0 {
		return ""
	}
	name, pageCount := filepath.Base(program), c.countReadersOfPage(mappings)
	lacksLibrary := name + " is a static binary, or was started without LD_PRELOAD"
	build, notGo := buildinfo.ReadFile(dir + "/exe")
	// The library and package follow each map the page once, and a program that uses cgo has both.
	switch hasLibrary := bytes.Contains(mappings, []byte(ShippedName)) && libcPattern.MatchString(string(mappings)); {
	case notGo != nil && pageCount == 0:
		return lacksLibrary
	case notGo != nil, isGoTool(build):
		return ""
	case pageCount == 0, hasLibrary && pageCount == 1:
		return goclock.WhyNotFollowing(name, build.GoVersion)
	case !hasLibrary && hasCCode(dir+"/exe"):
		return lacksLibrary
	}
	return ""
}

// countReadersOfPage takes the content of /proc/PID/maps.
func (c *Clock) countReadersOfPage(mappings []byte) (n int) {
	for line := range bytes.Lines(mappings) {
		if bytes.Contains(line, []byte(" r--s ")) && bytes.Contains(line, []byte(filepath.Base(c.path))) {
			n++
		}
	}
	return n
}

// isGoTool is true for "go run" and its compiler. They only wait for their children, which are inspected too.
func isGoTool(build *buildinfo.BuildInfo) bool {
	return build.Main.Path == "" && strings.HasPrefix(build.Path, "cmd/") || goclock.IsLinkStep(build)
}

// hasCCode reports whether a Go program has a section that only a C compiler writes.
func hasCCode(program string) bool {
	file, err := elf.Open(program)
	if err != nil {
		return false // its process has ended
	}
	defer file.Close()
	return file.Section(".eh_frame") != nil
}
