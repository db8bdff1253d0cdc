//go:build !linux

package proc

import (
	"errors"
	"fmt"
	"syscall"
	"time"
)

// awaitExit returns false, because this system cannot wait for a child without reaping it.
func awaitExit(int) bool { return false }

// startTime returns 0, because this system has no /proc.
func startTime(int) uint64 { return 0 }

// forkCount returns 0, because this system has no /proc.
func forkCount() int { return 0 }

// pidsStillAscending returns false, because this system has no /proc.
func pidsStillAscending(int, int) bool { return false }

// findByEnvMarker returns an error, because this system has no /proc.
func findByEnvMarker(string) (map[int]uint64, error) {
	return nil, fmt.Errorf("find the processes of a dead run: %w on this system", errors.ErrUnsupported)
}

// descendants returns nil, because this system has no /proc.
func descendants(...int) []processIdentity { return nil }

func signalAllButWorkers(int, syscall.Signal) bool { return false }

// killDescendants does nothing, because no descendant is known.
func killDescendants([]processIdentity) {}

// killMatching kills only the selected process groups. Without /proc, it cannot find processes by their
// environment or by their parent.
func killMatching(h killSelector) []int {
	var left []int
	for group := range h.leaderStartTicksByGroup {
		left = append(left, killGroup(group)...)
	}
	return left
}

func killGroup(group int) []int {
	deadline := time.Now().Add(killAllTimeout)
	for pause := time.Millisecond; ; pause = min(pause*2, 20*time.Millisecond) {
		// EPERM means that only zombies are left in the group.
		if err := syscall.Kill(-group, syscall.SIGKILL); err != nil {
			return nil
		}
		if time.Now().After(deadline) {
			return []int{group}
		}
		time.Sleep(pause)
	}
}

// Starved returns 0, because this system has no /proc.
func (p *Process) Starved() time.Duration { return 0 }

// ProcessorTime returns 0, because this system has no /proc.
func ProcessorTime(int) time.Duration { return 0 }

// OwnProcessorTime returns 0, because this system has no /proc.
func OwnProcessorTime() time.Duration { return 0 }

// ProgramsWithLibrary knows no program, because this system has no /proc.
func ProgramsWithLibrary(int, string) (found []Program, isKnown bool) { return nil, false }

// SleepingFamilies knows of no process that sleeps, because this system has no /proc.
func SleepingFamilies([]int) (family []int, isAsleep bool) { return nil, false }

// FamilyWatch has nothing to remember on this system.
type FamilyWatch struct{}

// Sleeping is [SleepingFamilies].
func (*FamilyWatch) Sleeping(pids []int) (family []int, isAsleep bool) { return SleepingFamilies(pids) }

// AnyTimeoutBetween knows of no wait, because this system has no /proc.
func (*FamilyWatch) AnyTimeoutBetween(time.Duration, time.Duration) bool { return false }

// Close does nothing.
func (*FamilyWatch) Close() {}

// HasForkedWorker is always false here. Only the clock asks, and it needs Linux.
func (*FamilyWatch) HasForkedWorker() bool { return false }

// Worker is never found here.
type Worker struct{}

// ForkedWorkers returns nil.
func ForkedWorkers([]int) []Worker { return nil }

// IsReplaced is always false here.
func (Worker) IsReplaced() bool { return false }

// StopMasters does nothing.
func StopMasters([]Worker) (resume func()) { return func() {} }

// WorkerWithPort finds none here.
func WorkerWithPort([]int, int) (_ Worker, isFound bool) { return Worker{}, false }

// Kill does nothing.
func (Worker) Kill() error { return nil }
