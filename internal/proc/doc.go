// Package proc runs the operating-system processes of a trial: the roles of a
// target and the servers of a stack. It starts, kills, stops and continues them,
// and keeps their logs. No process outlives the harness, even if the harness is
// killed with SIGKILL.
//
// # Processes
//
// [Start] starts a [Process] in its own process group, so that SIGKILL has the same
// effect as in production. [Process.Kill] kills the group and every descendant that
// has started its own session. It returns when all of them are dead, so their ports
// can be reused at once.
//
//	g, err := proc.StartGuard(ctx, exe, []string{"OUTBOXTEST_ROLE=guard"})
//	...
//	p, err := proc.Start(ctx, proc.Spec{Name: "relay.0", Argv: []string{"./relay"}, Guard: g, Log: "relay.0.log"})
//	...
//	err = p.Kill()
//
// When the group's leader exits for any reason, the rest of the group and the other
// descendants are killed before [Process.Done] is closed.
//
// # The guard
//
// The [Guard] is a second process of the harness's binary, in its own session. It
// reads a pipe from the harness. However the harness dies, the kernel closes that
// pipe. The guard then kills the harness's processes and runs the cleanup tasks from
// [Guard.Undo], in reverse order. A normal exit works in the same way: [Guard.Close]
// closes the pipe, waits, and returns the errors. Secrets reach the guard only through
// the pipe, never through a command line or an environment.
//
// If the guard is killed together with the harness, [Clean] can do its work later.
// Clean finds the run by a record file in the temporary folder. That file has the run's
// token and the paths to remove, and both processes hold a lock on it while they live.
//
// # How processes are found
//
// There are three methods, because each misses some processes.
//
//   - By process group. This misses a process that has called setsid.
//   - By environment. Every process gets OUTBOXTEST_RUN (one token for each run) and
//     OUTBOXTEST_PROCESS (one for each process). Descendants inherit both, and /proc
//     shows them. This misses a process that wipes its environment, as PostgreSQL's
//     backends do.
//   - By parent, for the guard and for processes with [Spec.Tree]. This misses a process
//     whose parent has already died. The guard also misses a process that is forked
//     between its scan and its kill.
//
// A daemon that forks twice, starts a new session and wipes its environment escapes
// all three methods.
//
// There is no gap between a fork and its registration. Until a forked child executes
// its program, it holds a copy of the harness's end of the pipe. So the guard sees the
// end of the pipe only when the child has the token in its environment.
//
// Systems other than Linux have no /proc, so only the process group works there.
package proc
