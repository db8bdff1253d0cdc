package main

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// ownTime is the processor time of the processes that run outboxtest's binary. It is 0 on a system without /proc.
type ownTime struct {
	command time.Duration
	// total adds the command's children, such as the NATS server, the built-in consumer and the keepers of namespaces.
	total time.Duration
}

// watchOwnTime samples a command until stop is called. An old build cannot report this time, and the kernel adds up the times of
// all children that have ended. So each process lacks what it has used since the last sample.
func watchOwnTime(pid int) (stop func() ownTime) {
	const interval = 50 * time.Millisecond
	done, result := make(chan struct{}), make(chan ownTime)
	go func() {
		usedByPID := map[int]time.Duration{}
		for {
			select {
			case <-time.After(interval):
				sampleOwnTime(pid, usedByPID)
			case <-done:
				own := ownTime{command: usedByPID[pid]}
				for _, used := range usedByPID {
					own.total += used
				}
				result <- own
				return
			}
		}
	}()
	return func() ownTime {
		close(done)
		return <-result
	}
}

func sampleOwnTime(command int, usedByPID map[int]time.Duration) {
	program := programOf(command)
	if program == "" {
		return
	}
	entries, _ := os.ReadDir("/proc") // it has just shown the program
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || programOf(pid) != program {
			continue
		}
		line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // a process that has ended keeps its last sample
		if parent, used := parseStat(string(line)); pid == command || parent == command {
			usedByPID[pid] = max(usedByPID[pid], used)
		}
	}
}

// programOf returns "" for a process that has ended.
func programOf(pid int) string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return path
}

// parseStat reads a line of proc_pid_stat(5). The time leaves out the children.
func parseStat(line string) (parent int, used time.Duration) {
	const parentField, userField, systemField, tick = 1, 11, 12, 10 * time.Millisecond // counted from the state
	fields := strings.Fields(line[strings.LastIndexByte(line, ')')+1:])
	if len(fields) <= systemField {
		return 0, 0
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(fields[i]) // the kernel has written it
		return n
	}
	return number(parentField), time.Duration(number(userField)+number(systemField)) * tick
}
