package engine

import (
	"bytes"
	"fmt"
	"os"
	"strings"
)

// startTime returns when a process started, as ticks since boot followed by the boot id. The start time
// distinguishes the process from other processes that have had the same pid. The result is empty if the process
// does not exist or is a zombie.
func startTime(pid int) string {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	// The process name may contain any character, so parsing starts after the last ")". The state is field 3 and
	// the start time is field 22 (see proc(5)).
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
