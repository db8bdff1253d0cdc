package clock

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"os"
	"path/filepath"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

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

// whyNotOnClock returns a phrase such as "relay is a Go program". It returns "" for a process that follows the clock, or that has ended.
func (c *Clock) whyNotOnClock(pid int) string {
	dir := "/proc/" + strconv.Itoa(pid)
	program, _ := os.Readlink(dir + "/exe")
	mappings, err := os.ReadFile(dir + "/maps")
	if errors.Is(err, os.ErrPermission) {
		return "the process " + strconv.Itoa(pid) + " cannot be inspected"
	}
	switch _, notGo := buildinfo.ReadFile(dir + "/exe"); {
	case notGo == nil:
		return filepath.Base(program) + " is a Go program"
	case len(mappings) > 0 && !bytes.Contains(mappings, []byte(filepath.Base(c.path))):
		return filepath.Base(program) + " is a static binary, or was started without LD_PRELOAD"
	}
	return ""
}
