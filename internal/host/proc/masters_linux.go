package proc

import (
	"slices"
	"syscall"
	"time"
)

// Worker is a process that still runs the program of the master that has forked it, as in gunicorn or puma.
type Worker struct{ own, master processIdentity }

// ForkedWorkers returns the workers among the descendants of the given processes.
func ForkedWorkers(pids []int) (workers []Worker) {
	var r procReader
	for _, member := range descendants(pids...) {
		if own, isAlive := r.readProcStat(member.pid); isAlive && own.isForkedWithoutExec {
			if master, hasMaster := r.readProcStat(own.parentPID); hasMaster {
				workers = append(workers, Worker{own.processIdentity, master.processIdentity})
			}
		}
	}
	return workers
}

// signalAllButWorkers signals the other members of a process group, and reports whether that has forked workers. If not, it does nothing.
func signalAllButWorkers(leader int, signal syscall.Signal) bool {
	workers := ForkedWorkers([]int{leader})
	if len(workers) == 0 {
		return false
	}
	var r procReader
	for _, member := range descendants(leader) {
		group, err := syscall.Getpgid(member.pid)
		isWorker := slices.ContainsFunc(workers, func(w Worker) bool { return w.own == member })
		if err == nil && group == leader && !isWorker {
			r.signal(member, signal)
		}
	}
	_ = syscall.Kill(leader, signal) // it may have just ended
	return true
}

// IsReplaced reports whether the worker has ended and its master has not.
func (w Worker) IsReplaced() bool {
	var r procReader
	return !r.isAlive(w.own) && r.isAlive(w.master)
}

func (r *procReader) isAlive(p processIdentity) bool {
	now, exists := r.readProcStat(p.pid)
	return exists && now.startTicks == p.startTicks && !now.isDead
}

// StopMasters stops the masters of the workers until the caller calls resume.
func StopMasters(workers []Worker) (resume func()) {
	const interval, patience = 200 * time.Microsecond, time.Second
	var r procReader
	var masters []processIdentity
	for _, w := range workers {
		if !slices.Contains(masters, w.master) {
			masters = append(masters, w.master)
			r.signal(w.master, syscall.SIGSTOP)
		}
	}
	isRunning := func(p processIdentity) bool {
		now, exists := r.readProcStat(p.pid)
		return exists && !now.isDead && !now.isStopped
	}
	for begin := time.Now(); slices.ContainsFunc(masters, isRunning) && time.Since(begin) < patience; {
		time.Sleep(interval)
	}
	return func() {
		for _, master := range masters {
			r.signal(master, syscall.SIGCONT)
		}
	}
}
