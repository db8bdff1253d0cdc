//go:build !linux

package engine

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
)

// born tells one process from others that have had, or will have, its number: when it
// started. It is empty when there is no such process.
func born(pid int) string {
	command := exec.Command("ps", "-o", "lstart=", "-p", strconv.Itoa(pid))
	command.Env = append(os.Environ(), "LC_ALL=C", "TZ=UTC")
	said, err := command.Output()
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(said)), "-")
}
