package engine

import (
	"bytes"
	"fmt"
	"os"
	"strings"
)

// startTime returns when a process started, as ticks since boot plus the boot id. That distinguishes it from other
// processes with the same pid. The result is empty if the process does not exist or is a zombie.
func startTime(pid int) string {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	// See proc(5). The name may contain any character. After it come the state (field 3) and later starttime
	// (field 22).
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
