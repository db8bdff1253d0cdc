//go:build !linux

package engine

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// startTime returns when a process started. The start time distinguishes the process from other processes that
// have had the same pid. The result is empty if the process does not exist.
func startTime(pid int) string {
	command := exec.Command("ps", "-o", "lstart=", "-p", strconv.Itoa(pid))
	command.Env = append(os.Environ(), "LC_ALL=C", "TZ=UTC")
	output, err := command.Output()
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(output)), "-")
}
