package engine

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// These labels record the run, the machine and the process that created a resource.
const (
	runLabel     = "org.outboxtest.run"
	machineLabel = "org.outboxtest.machine"
	processLabel = "org.outboxtest.process"
)

// resourceLabels returns the labels that are put on each container, network and image of this run.
func (e *Engine) resourceLabels() map[string]string {
	return map[string]string{runLabel: e.options.RunID, machineLabel: hostname(), processLabel: e.harnessProcessIdentity}
}

// processIdentity returns a text that distinguishes this process from all others on this machine.
func processIdentity() string {
	pid := os.Getpid()
	return fmt.Sprintf("%d %s", pid, startTime(pid))
}

// hostname returns the name of the machine or container in which the harness runs. The labels include this name,
// because a process id is valid only on its own host.
func hostname() string {
	name, err := os.Hostname()
	if err != nil {
		return "unknown"
	}
	return name
}

// reasonToKeep says why a resource with these labels must not be removed. It returns "" if the process that
// created the resource is dead.
func reasonToKeep(labels map[string]string) string {
	if where := labels[machineLabel]; where != hostname() {
		return fmt.Sprintf("it was created on the machine %q; run outboxtest doctor --clean there", where)
	}
	number, startedAt, _ := strings.Cut(labels[processLabel], " ")
	pid, err := strconv.Atoi(number)
	if err != nil {
		return fmt.Sprintf("its label %s was not written by outboxtest", processLabel)
	}
	// Process ids are reused, so the start time must match too.
	if now := startTime(pid); now != "" && now == startedAt {
		return fmt.Sprintf("process %d, which made it, is alive", pid)
	}
	return ""
}
