package engine

import (
	"bytes"
	"fmt"
	"os"
	"strings"
)

// born tells one process from others that have had, or will have, its number: when it
// started, in ticks since which start of the machine. It is empty when there is no such
// process, or only its corpse.
func born(pid int) string {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	// See proc(5): behind the name, which may hold anything, are the state (3), ...,
	// starttime (22).
	fields := bytes.Fields(line[bytes.LastIndexByte(line, ')')+1:])
	if len(fields) < 20 || fields[0][0] == 'Z' || fields[0][0] == 'X' {
		return ""
	}
	start, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return string(fields[19])
	}
	return string(fields[19]) + "@" + strings.TrimSpace(string(start))
}
